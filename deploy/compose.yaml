# Fill in the variables, and run `docker compose up --detach`. See manual/containers.md.
services:
  potluck:
    image: localhost/potluck:0.6.0
    container_name: potluck
    environment:
      # A friend's invite, or a link of the publisher whom you want to support. With neither, the node founds a network.
      NODE_INVITE: ""
      NODE_SUPPORT: ""
      # How much this machine may send, such as 500GB/month. Default: 10GB/month.
      NODE_ALLOWANCE: ""
      # A host name that leads to this machine, such as potluck.example.org. Behind a router, the node needs one.
      NODE_DOMAIN: ""
      # What other operators see. Default: the host name.
      NODE_NAME: ""
    volumes:
      - potluck:/var/lib/potluck
    # So that the node sees the addresses of its readers, and what the whole machine sends.
    network_mode: host
    restart: unless-stopped
    # The node gives downloads 10 s to end, and ends by itself after 20 s.
    stop_grace_period: 25s
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    # Only for ports 80 and 443. The program gains it from its file, so an option that forbids new privileges can close them.
    cap_add: [NET_BIND_SERVICE]

volumes:
  potluck:
    name: potluck
