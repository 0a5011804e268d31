# Two load machines that send one load, and the run that they join. The token
# encrypts their link. Nobody has run this file with Docker yet: only its syntax
# is checked.
#
#   docker build -t slotbench .       # in the root of the repository
#   cd examples && mkdir -p runs      # Docker would create it as root
#   export SLOTBENCH_TOKEN=$(openssl rand -hex 16) USER_ID=$(id -u)
#   TARGET=redis://10.0.0.9:6379 docker compose up --exit-code-from run
#
# The last command returns when the run has ended. The record is in runs/.
services:
  agent:
    image: slotbench
    command: ["loadgen", "agent", "--join", "nats://run:4222"]
    environment: ["SLOTBENCH_TOKEN=${SLOTBENCH_TOKEN:?set a token}"]
    deploy:
      replicas: 2
  run:
    image: slotbench
    command: ["loadgen", "run", "--listen", ":4222", "--agents", "2",
              "--target", "${TARGET:?set the address of a cluster}"]
    environment: [SLOTBENCH_TOKEN]
    depends_on: [agent]
    user: "${USER_ID:?set it to the output of id -u}" # who owns the folder runs
    working_dir: /data
    volumes: ["./runs:/data/runs"]
