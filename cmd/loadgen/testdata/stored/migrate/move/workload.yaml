name: migrate-200-keys
description: 200 keys of 1024 bytes in 1 slots that move, with a steady load on other slots.
source: synthetic
keys: 10200
slot: 1234
popularity:
  kind: uniform
value_size: "1024"
families:
- name: slot
  key: migrate:{%[slot]s}:%d
  share: 200.0
  weight: 10.0
- name: background
  key: background:%d
  share: 10000.0
  weight: 90.0
operations:
- command: GET
  weight: 80.0
- command: SET
  weight: 20.0
events:
- at=2s migrate slots=1234-1234
- at=4s migrate slots=1234-1234 for=300ms
