name: jobs
keys: 10
commands:
  key: "jobs:%d"
  send:
    - name: backlog
      iteration:
        - {name: first, command: "LPUSH {key:1} {value}"}
        - {name: second, command: "LPUSH {key:1} {value}"}
        - {name: third, command: "LPUSH {key:1} {value}"}
        - {command: "RPOP {key:1}"}
