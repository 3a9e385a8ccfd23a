# A project without members uses plain web servers, none of which can be relied on.
name: Mirrors
summary: During a release, one mirror becomes stale, one dies, and one becomes a parked domain
days: 1

nodes:
  - {name: project, location: Zurich, share: 5GB, uplink: 100Mbit}
  - {name: university, count: 3, mirrors: project, location: world, uplink: 1Gbit}
  - {name: club, mirrors: project, location: europe, uplink: 1Gbit, has: 50 %, behind: 2h}
  - {name: bucket, mirrors: project, location: north-america, uplink: 1Gbit, amount: 30GB, reserve: true}

clients: world

files:
  - {name: package, count: 10, length: 5MB..50MB, publisher: project}

demand:
  requests: 3000/day

faults:
  - {kind: stale, who: university-1, at: 6h, for: 14h}
  - {kind: crash, who: university-2, at: 9h}
  - {kind: parked, who: university-3, at: 12h}
