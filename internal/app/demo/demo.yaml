name: demo
description: >-
  A shop with four problems to find: a hot key, a big key, a heavy hash tag,
  and cache entries that never expire. With three nodes, the hot key, the big
  key and the hash tag are on different nodes.
source: synthetic
keys: 30002
popularity: {kind: zipf, exponent: 0.6}
content: text
families: # the shares add up to the keys, so each is a number of keys
  - {name: session, key: "session:%08x", share: 12000, value_size: "100-400"}
  - {name: user, key: "user:%d", type: hash, elements: "6", share: 6000, value_size: "8-30"}
  - {name: cart, key: "shop:cart:%d", type: hash, elements: "1-8", universe: 12, element: "item%d", share: 3000, value_size: "24-40"}
  - {name: product, key: "shop:product:%d", share: 3000, value_size: "lognormal:median=300,sigma=0.6,min=64,max=4KiB"}
  # the problems
  - {name: hot key, key: "config:flags", share: 1, value_size: "600"}
  - {name: big key, key: "leaderboard:global", type: zset, elements: "25000", element: "player%d", share: 1}
  - {name: heavy hash tag, key: "{acme}:invoice:%d", share: 3000, value_size: "1000-1600"}
  - {name: no TTL, key: "cache:page:%d", share: 3000, value_size: "400-1200"}
operations:
  - {command: GET, name: read session, weight: 22, families: [session]}
  - {command: SET, name: renew session, weight: 6, families: [session], ttl: 7d}
  - {command: HGETALL, name: read user, weight: 12, families: [user]}
  - name: add to cart
    weight: 3
    steps:
      - {command: HSET, family: cart, name: add item}
      - {command: EXPIRE, family: cart, name: renew cart, ttl: 30d}
  - {command: GET, name: read product, weight: 14, families: [product]}
  - {command: GET, name: read flags, weight: 25, families: [hot key]}
  - {command: ZINCRBY, name: score, weight: 1, families: [big key]}
  - {command: GET, name: read invoice, weight: 2, families: [heavy hash tag]}
  - {command: GET, name: read page, weight: 12, families: [no TTL]}
