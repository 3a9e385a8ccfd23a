# People want a third of all shares. A crawler and two blocks of addresses want them thirty times.
name: Wasters
summary: Six podcasters with 8 GB each, a crawler, and two networks that download in a loop
days: 30

nodes:
  - {name: podcaster, count: 6, location: {europe: 1, north-america: 1}, share: 8GB, disk: 10GB, uplink: 100Mbit}

links: {jitter: 5ms, loss: 0.5 %}

clients: {europe: 1, north-america: 1}

files:
  - {name: earlier, count: 12, length: 20MB, publisher: podcaster, posted: 10min..1h}
  - {name: episode, count: 24, length: 20MB, publisher: podcaster, posted: 1d..29d}

demand:
  requests: 27/day
  wasters:
    - {kind: crawler, requests: 800/day}
    - {kind: block, requests: 800/day}
    - {kind: block, requests: 800/day}
