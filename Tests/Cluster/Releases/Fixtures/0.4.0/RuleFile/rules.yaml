# Every algorithm, and every field with a value other than its default.
version: 1
rules:
  - id: tokens
    match: { tokens: { present: true } }
    key: [tokens]
    limit: { algorithm: token-bucket, capacity: 1000, refill: 7/h, debt: 50 }
  - id: bandwidths
    match: { bandwidths: { present: true } }
    key: [bandwidths]
    limit: { algorithm: token-bucket, bandwidths: [{ capacity: 100, refill: 70/h }, { capacity: 500, refill: 11/d }] }
  - id: gcra
    match: { gcra: { present: true } }
    key: [gcra]
    limit: { algorithm: gcra, rate: 7/h, burst: 95 }
  - id: leaky
    match: { leaky: { present: true } }
    key: [leaky]
    limit: { algorithm: leaky-bucket, capacity: 80, leak: 7/h }
  - id: adaptive
    match: { adaptive: { present: true } }
    key: [adaptive]
    limit: { algorithm: leaky-bucket, capacity: 70, leak: 7/h, adaptive: { min-factor: 0.2, max-factor: 8, mode: per-call, every: 50s, settable: true, map: [{ capacity: 0, low: 0.1, low-factor: 1.5, high: 0.9, high-factor: 0.7 }] } }
  - id: window
    match: { window: { present: true } }
    key: [window]
    limit: { algorithm: fixed-window, limit: 600, window: 1d, anchor: first-use }
  - id: calendar
    match: { calendar: { present: true } }
    key: [calendar]
    limit: { algorithm: fixed-window, limit: 50, calendar: week, time-zone: Europe/Berlin, week-start: sunday }
  - id: log
    match: { log: { present: true } }
    key: [log]
    limit: { algorithm: sliding-log, limit: 40, window: 1h }
  - id: sliding
    match: { sliding: { present: true } }
    key: [sliding]
    limit: { algorithm: sliding-window, limit: 30, window: 10m }
  - id: credits
    match: { credits: { present: true } }
    key: [credits]
    limit: { algorithm: credits, max: 100000, initial: 100 }
  - id: spacing
    match: { spacing: { present: true } }
    key: [spacing]
    limit: { algorithm: spacing, interval: 10m, reservations: 3, grace: 20s }
  - id: leases
    match: { leases: { present: true } }
    key: [leases]
    limit: { algorithm: concurrency, limit: 9, lease: 30m }
  - id: shares
    match: { shares: { present: true } }
    key: [shares]
    limit: { algorithm: fair-share, rate: 70/h, burst: 100, by: member, weights: { ann: 3 }, floor: 2 }
  - id: mail
    match: { mail: { present: true } }
    key: [mail]
    limit: { algorithm: queue, capacity: 10, drain: 1/s, max-age: 2h }
    deliver: { timeout: 9m, attempts: 3, backoff: 2m }
  - id: hook
    match: { path: /hook }
    limit: { algorithm: queue, capacity: 5, drain: 2/m }
    deliver: { url: "http://127.0.0.1/never-called" }
    mode: "off"
  - id: plans
    match: { plans: { present: true } }
    key: [plans]
    limit:
      by: plan
      default: { algorithm: fixed-window, limit: 20, window: 1d }
      pro: { algorithm: fixed-window, limit: 200, window: 1d }
  - id: fields
    match: { path: [/api/**, /login], ip: { not: 10.0.0.0/8 }, debug: { absent: true } }
    key: [user|trim|lower, "ip/24,56"]
    limit: { algorithm: token-bucket, capacity: 60, refill: 3/h }
    cost: input + 6 * output
    mode: shadow
    on-error: deny
    on-change: proportional
    durability: persisted
  - id: regions
    match: { path: /regions }
    limit: { algorithm: token-bucket, capacity: 8, refill: 2/s }
    across-regions: true
    key: [user]
    percent: 40
    on-change: keep-use
    prefetch: "off"
  - id: office
    match: { ip: 10.0.0.0/8 }
    instead-of: [tokens, gcra]
    limit: { algorithm: unlimited }
  - id: banned
    match: { path: /banned }
    limit: { algorithm: block, reason: Closed., forbidden: true }
  - id: lockout
    match: { lockout: { present: true } }
    key: [lockout]
    limit: { algorithm: sliding-log, limit: 5, window: 5m, lockout: 2h }
  - id: billing
    match: { billing: { present: true } }
    key: [billing]
    limit: { algorithm: fixed-window, limit: 3100, calendar: month, billing-day-by: day, time-zone-by: zone }
  - id: debt
    match: { debt: { present: true } }
    key: [debt]
    limit: { algorithm: credits, max: 1000, initial: 20, debt: 50 }
  - id: resting
    match: { resting: { present: true } }
    key: [resting]
    limit:
      by: plan
      default: { algorithm: token-bucket, capacity: 10, refill: 10/s }
      monthly: { algorithm: fixed-window, limit: 900, calendar: month }
      prepaid: { algorithm: credits, max: 9000, initial: 800 }
  - id: renamed
    match: { renamed: { present: true } }
    key: [renamed]
    limit: { algorithm: credits, max: 1000, initial: 300 }
  - id: retired
    match: { retired: { present: true } }
    key: [retired]
    limit: { algorithm: credits, max: 1000, initial: 400 }
  - id: purged
    match: { purged: { present: true } }
    key: [purged]
    limit: { algorithm: credits, max: 1000, initial: 500 }
  - id: named
    only-by-name: true
    key: [named]
    limit: { algorithm: fixed-window, limit: 70, window: 1d }
  - id: edited
    match: { edited: { present: true } }
    key: [edited]
    limit: { algorithm: fixed-window, limit: 800, calendar: month }
  - id: fast
    match: { fast: { present: true } }
    key: [fast]
    limit: { algorithm: fixed-window, limit: 10, window: 1s }
  - id: bulk
    match: { bulk: { present: true } }
    key: [bulk]
    limit: { algorithm: queue, capacity: 40, drain: 1/h, max-age: 2d }
  - id: snapshot
    match: { snapshot: { present: true } }
    key: [snapshot]
    limit: { algorithm: fixed-window, limit: 90, window: 1d }
    durability: memory
    on-error: deny
  - id: seats
    match: { seats: { present: true } }
    key: [seats]
    limit: { algorithm: concurrency, limit: 6, lease: 30m }
    durability: memory
  - id: fleeting
    match: { fleeting: { present: true } }
    key: [fleeting]
    limit: { algorithm: queue, capacity: 5, drain: 1/s }
    durability: memory
    deliver: { paused: true }
  - id: idle
    match: { idle: { present: true } }
    key: [idle]
    limit: { algorithm: token-bucket, capacity: 1000, refill: 1/s }
  - id: recounted
    match: { recounted: { present: true } }
    key: [recounted]
    limit: { algorithm: fixed-window, limit: 400, calendar: week }
  - id: allowance
    match: { allowance: { present: true } }
    key: [allowance]
    limit: { algorithm: fixed-window, limit: 100, calendar: month }
    overflow: topup
  - id: topup
    only-by-name: true
    key: [allowance]
    limit: { algorithm: credits, max: 5000, initial: 900 }
  - id: letters
    match: { letters: { present: true } }
    key: [letters]
    limit: { algorithm: queue, capacity: 5, drain: 1/s }
    deliver: { concurrency: 2, retention: 3d, counts-against: postage }
  - id: postage
    only-by-name: true
    limit: { algorithm: credits, max: 100, initial: 60 }
