- name: Overview
  href: index.md
- name: Start
- name: Getting started
  href: getting-started.md
- name: Concepts
  href: concepts.md
- name: Alternatives and migration
  href: comparison.md
- name: .NET
- name: In a .NET program
  href: library.md
- name: ASP.NET Core
  href: aspnetcore.md
- name: Replicas
  href: replicas.md
- name: Orleans
  href: orleans.md
- name: Testing
  href: testing.md
- name: Outgoing calls
  href: outgoing-calls.md
- name: Rules
- name: Writing rules
  href: rules.md
- name: Algorithms
  href: algorithms.md
- name: Plans and overrides
  href: customers.md
- name: Credits, holds and refunds
  href: balances.md
- name: Queues and webhooks
  href: queues.md
- name: Replay
  href: replay.md
- name: Protocols
- name: HTTP
  href: http.md
- name: Redis protocol
  href: redis.md
- name: gRPC and gubernator
  href: grpc.md
- name: nginx and other proxies
  href: proxies.md
- name: Operate
- name: Deploying
  href: deploying.md
- name: Restarts and crashes
  href: failures.md
- name: Storage and backup
  href: storage.md
- name: Security
  href: security.md
- name: Monitoring and the console
  href: operations.md
- name: Sizing
  href: sizing.md
- name: Benchmarks
  href: benchmarks.md
- name: Upgrading
  href: upgrading.md
- name: Internals
- name: Architecture
  href: architecture.md
- name: Simulation
  href: simulation.md
- name: Releasing
  href: releasing.md
- name: Appendices
- name: Rules and limiters
  href: limiters.md
- name: Command line
  href: command-line.md
- name: Settings
  href: settings.md
- name: HTTP routes
  href: routes.md
- name: Billing cases
  href: billing-cases.md
- name: Threat model
  href: threats.md
- name: Measurements
  href: measurements.md
- name: Older upgrades
  href: older-upgrades.md
- name: Design decisions
  href: decisions/README.md
