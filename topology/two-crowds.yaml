# As one-crowd.yaml. Long after the film has taken what was lent, a quiet publisher needs its own share.
name: Two crowds
summary: After the crowd for a film, a quiet publisher has a crowd on day 20 that it could have served alone
days: 30
nodes:
  - {name: quiet, count: 10, location: {europe: 6, north-america: 3, asia: 1}, share: 8GB, disk: 20GB, uplink: 100Mbit}
  - {name: studio, location: Vienna, share: 1GB, uplink: 100Mbit}
links: {jitter: 5ms, loss: 0.5 %}
clients: {europe: 6, north-america: 3, asia: 1}
files:
  - {name: post, count: 100, length: 2MB..20MB, publisher: quiet, posted: 10min..1h}
  - {name: film, length: 200MB, publisher: studio, posted: 2d}
  - {name: talk, length: 30MB, publisher: quiet-1, posted: 19d}
demand:
  requests: 80/day
  zipf: 0.5
  rhythm: 60 %
  crowds:
    - {file: film, at: 54h, for: 12h, requests: 900}
    - {file: talk, at: 462h, for: 12h, requests: 100}
