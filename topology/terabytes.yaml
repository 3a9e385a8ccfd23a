# Rented servers have more allowance than their uplinks can send on the day of a release, and their disks are small.
name: Terabytes
summary: Twelve rented servers with 2 to 20 TB a month carry installation images and recordings
days: 30
nodes:
  - {name: project, location: Amsterdam, share: 2TB, disk: 20GB, uplink: 100Mbit}
  - {name: mirror, count: 11, location: {europe: 6, north-america: 3, asia: 1}, share: 2TB..20TB, disk: 4GB..12GB, uplink: 100Mbit..200Mbit}
links: {jitter: 5ms, loss: 0.5 %}
clients: {europe: 6, north-america: 3, asia: 1}
files:
  - {name: recording, count: 40, length: 100MB..600MB, publisher: mirror, posted: 1h..25d}
  - {name: older, count: 8, length: 2GB, publisher: project, posted: 1h..6h}
  - {name: image, length: 2GB, publisher: project, posted: 10d}
demand:
  requests: 300/day
  rhythm: 60 %
  crowds:
    - {file: image, at: 246h, for: 4h, requests: 1200}
