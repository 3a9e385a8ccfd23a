# The smallest network in which one member can take the allowance of the others.
name: Three friends
summary: Three friends give 8 GB each, and one of them has a crowd
days: 30
nodes:
  - {name: quiet, count: 2, location: {europe: 6, north-america: 3, asia: 1}, share: 8GB, disk: 20GB, uplink: 100Mbit}
  - {name: studio, location: Vienna, share: 8GB, uplink: 100Mbit}
links: {jitter: 5ms, loss: 0.5 %}
clients: {europe: 6, north-america: 3, asia: 1}
files:
  - {name: post, count: 30, length: 2MB..20MB, publisher: quiet, posted: 10min..1h}
  - {name: film, length: 200MB, publisher: studio, posted: 2d}
demand:
  requests: 16/day
  zipf: 0.5
  rhythm: 60 %
  crowds:
    - {file: film, at: 54h, for: 12h, requests: 300}
