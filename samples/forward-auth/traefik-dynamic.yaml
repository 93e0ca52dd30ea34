# Load it with --providers.file.filename=traefik-dynamic.yaml.
# While Throttle is down, clients get 500. Traefik's forwardAuth cannot fail open.
http:
  middlewares:
    throttle:
      forwardAuth:
        # Pages of the origin in "cors" can read refusals. Remove it if no other origin calls the site.
        address: http://127.0.0.1:8080/v1/forward-auth?cors=https://app.example
    # Traefik does not write these headers, so Throttle would get the client's own.
    drop-original:
      headers:
        customRequestHeaders: { X-Original-Method: "", X-Original-URI: "", X-Original-URL: "" }
  routers:
    app:
      rule: PathPrefix(`/`)
      middlewares: [drop-original, throttle]
      service: app
  services:
    app:
      loadBalancer:
        servers: [{ url: "http://127.0.0.1:5000" }]
