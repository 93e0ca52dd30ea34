# Nothing refills during a run, so every count is exact.
version: 1
rules:
  - id: persisted
    match: { persisted: { present: true } }
    key: [persisted]
    limit: { algorithm: fixed-window, limit: 1000000, window: 1d, anchor: first-use }
    on-error: deny
    prefetch: "off"
  - id: memory
    match: { memory: { present: true } }
    key: [memory]
    limit: { algorithm: fixed-window, limit: 1000000, window: 1d, anchor: first-use }
    on-error: deny
    prefetch: "off"
    durability: memory
  - id: quota
    match: { quota: { present: true } }
    key: [quota]
    limit: { algorithm: fixed-window, limit: 1000000, window: 1d, anchor: first-use }
    on-error: deny
  - id: credits
    match: { credits: { present: true } }
    key: [credits]
    limit: { algorithm: credits, max: 1000000 }
    on-error: deny
  - id: leases
    match: { leases: { present: true } }
    key: [leases]
    limit: { algorithm: concurrency, limit: 1000000, lease: 1h }
    on-error: deny
  - id: edited
    match: { edited: { present: true } }
    key: [edited]
    limit: { algorithm: fixed-window, limit: 1, window: 1d }
    on-error: deny
  - id: work
    match: { work: { present: true } }
    key: [work]
    limit: { algorithm: queue, capacity: 100, drain: 2/s }
    on-error: deny
    deliver: { url: "WEBHOOK", timeout: 1m, attempts: 100, backoff: 100ms }
