name: shop-checkout
description: >-
  A shop's two main flows, at a rate of iterations. A page reads the session, and
  then the rest in one pipeline. A checkout watches a product's stock, works for
  about 20 ms, and commits unless another checkout has changed that stock meanwhile.
source: synthetic; no published source exists for such keys
keys: 10000
value_size: "200-600"
popularity: {kind: zipf, exponent: 0.9}
preload:
  - send:
      - {command: "SET session:{n} {value:100}"}
      - {command: "HSET cart:{n} sku1 1 sku2 2"}
      - {command: "SET product:{n} {value}"}
      - {command: "SET stock:{{n}} 1000000"}
commands:
  key: "product:%d"
  send:
    - name: page
      weight: 9
      iteration:
        - {command: "GET session:{n}", name: session, expect: "{any}"}
        - pipeline:
            - "HGETALL cart:{n}"
            - "GET {key}"
            - "GET {key}"
            - "GET {key}"
            - "GET {key}"
            - "GET {key}"
            - "GET {key}"
            - "GET stock:{{n}}"
            - "INCR views:{n}"
    - name: checkout
      weight: 1
      iteration:
        - "WATCH stock:{{n}}"
        - {command: "GET stock:{{n}}", name: stock, expect: "{any}"}
        - {wait: 15ms-25ms}
        - {name: order, transaction: ["DECR stock:{{n}}", "INCR sold:{{n}}"]}
        - {when: committed, command: "HSET cart:{n} sku1 1"}

run:
  rate: 2000it
