# A project without members has a new version. Without the line `supports`, its five volunteers are members.
name: Supporters
summary: Five strangers help a project whose release needs five times its share
days: 1

nodes:
  - {name: project, location: Zurich, share: 20GB, uplink: 1Gbit}
  - name: volunteer
    count: 5
    supports: project
    location: {europe: 5, north-america: 4, asia: 4}
    share: 20GB..40GB
    disk: 10GB..50GB
    uplink: 100Mbit..1Gbit

links:
  jitter: 5ms
  loss: 0.2 %

clients: world

files:
  - {name: source, length: 20MB, publisher: project, posted: 6h}
  - {name: program, length: 150MB, publisher: project, posted: 6h}
  - {name: image, length: 400MB, publisher: project, posted: 6h}
  - {name: older, count: 20, length: 150MB, publisher: project}

# After an hour, some readers go back to an older version.
demand:
  requests: 20/day
  crowds:
    - {file: source, at: 361min, for: 4h, requests: 500}
    - {file: program, at: 361min, for: 4h, requests: 250}
    - {file: image, at: 362min, for: 4h, requests: 100}
    - {file: older-20, at: 7h, for: 1h, requests: 70}
