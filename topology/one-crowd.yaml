# Alone, the quiet publishers would serve all their readers, who take about 2 GB from each. The film could take it all.
name: One crowd
summary: Ten quiet publishers give 8 GB each, and 900 people want the film of an eleventh that gives 1 GB
days: 30
nodes:
  - {name: quiet, count: 10, location: {europe: 6, north-america: 3, asia: 1}, share: 8GB, disk: 20GB, uplink: 100Mbit}
  - {name: studio, location: Vienna, share: 1GB, uplink: 100Mbit}
links: {jitter: 5ms, loss: 0.5 %}
clients: {europe: 6, north-america: 3, asia: 1}
files:
  - {name: post, count: 100, length: 2MB..20MB, publisher: quiet, posted: 10min..1h}
  - {name: film, length: 200MB, publisher: studio, posted: 2d}
demand:
  requests: 80/day
  zipf: 0.5
  rhythm: 60 %
  crowds:
    - {file: film, at: 54h, for: 12h, requests: 900}
