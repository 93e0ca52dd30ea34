apiVersion: v2
name: throttle
description: A rate limiter for HTTP, gRPC, Envoy and the Redis protocol, as one server or as a cluster.
type: application
kubeVersion: ">=1.27.0-0"
# ./release replaces both with the version of Directory.Build.props.
version: 0.0.0
appVersion: latest
