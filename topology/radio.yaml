# The archive is larger than a tenth of all disks, and its readers take far more than the station may send.
name: Radio
summary: A radio station has 300 episodes, and fifteen friends with much allowance and small disks
days: 30
nodes:
  - {name: station, location: Berlin, share: 30GB, uplink: 100Mbit}
  - {name: friend, count: 15, location: {europe: 6, north-america: 3}, share: 50GB..150GB, disk: 2GB..6GB, uplink: 100Mbit}
links: {jitter: 5ms, loss: 0.5 %}
clients: {europe: 6, north-america: 3, asia: 1}
files:
  - {name: episode, count: 300, length: 30MB..50MB, publisher: station, posted: 10min..12h}
demand:
  requests: 400/day
  zipf: 0.8
  rhythm: 60 %
