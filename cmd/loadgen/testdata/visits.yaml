# An iteration has 2.4 steps on average.
name: visits
keys: 300
families: [{name: key, key: "key:%d"}]
operations:
  - {name: login, weight: 1, iteration: true, steps: [{command: GET}, {command: SET}]}
  - {name: browse, weight: 3, iteration: true, steps: [{command: GET}, {command: GET}]}
  - {name: buy, weight: 1, iteration: true, steps: [{command: GET}, {command: GET}, {command: SET}, {command: GET}]}
run: {connections: 200, wait_time: 50ms-150ms}
