# Four load machines that send one load, and a job for the run that they join. The
# token encrypts their link. Nobody has run this file on a cluster yet: only its
# syntax is checked. Replace the image slotbench by one that your nodes can pull,
# and the address of --target.
#
#   kubectl create secret generic slotbench --from-literal=token=$(openssl rand -hex 16)
#   kubectl apply -f kubernetes.yaml
#   kubectl logs --follow job/slotbench-run      # once its pod runs
apiVersion: v1
kind: Service
metadata:
  name: slotbench-run
spec:
  selector: {app: slotbench-run}
  ports:
    - port: 4222
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: slotbench-agent
spec:
  replicas: 4
  selector:
    matchLabels: {app: slotbench-agent}
  template:
    metadata:
      labels: {app: slotbench-agent}
    spec:
      topologySpreadConstraints: # one agent on each machine, where there are enough
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: slotbench-agent}
      containers:
        - name: agent
          image: slotbench
          command: ["loadgen", "agent", "--join", "nats://slotbench-run:4222"]
          env:
            - name: SLOTBENCH_TOKEN
              valueFrom:
                secretKeyRef: {name: slotbench, key: token}
          resources:
            requests: {cpu: "2", memory: 512Mi}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: slotbench-run
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {app: slotbench-run}
    spec:
      restartPolicy: Never
      containers:
        - name: run
          image: slotbench
          command: ["loadgen", "run", "--listen", ":4222", "--agents", "4"]
          args: ["--target", "redis://my-cluster:6379", "--details"]
          env:
            - name: SLOTBENCH_TOKEN
              valueFrom:
                secretKeyRef: {name: slotbench, key: token}
