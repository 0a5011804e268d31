// Uses a Redis server as one kind of application does, until it is killed.
//
//   node application.js KIND HOST:PORT standalone|cluster SCRIPT_FOLDER
"use strict";

const { writeFileSync } = require("node:fs");
const { setTimeout: pause } = require("node:timers/promises");
const Redis = require("ioredis");

const [kind, addr, mode, scriptFolder] = process.argv.slice(2);
const url = `redis://${addr}`;
const KEYS = 500;
const pick = (n) => Math.floor(n * Math.random() ** 2);
const times = (n, make) => Array.from({ length: n }, (_, i) => make(i));
const fill = (write) => Promise.all(times(KEYS, write));
const text = "v".repeat(300);

// connect returns a client that saves its scripts, since Redis does not show them.
function connect() {
  const options = { maxRetriesPerRequest: null };
  const client = mode === "cluster" ? new Redis.Cluster([url]) : new Redis(url, options);
  const define = client.defineCommand.bind(client);
  client.defineCommand = (name, script) => {
    writeFileSync(`${scriptFolder}/${name}.lua`, script.lua);
    define(name, script);
  };
  return client;
}

async function forever(step) {
  for (;;) await step();
}

// Each kind writes its first keys, and returns what it does for one user.
const kinds = {
  async sessions() {
    // connect-redis works only with the package redis.
    const { RedisStore } = await import("connect-redis");
    const { createClient, createCluster } = require("redis");
    const client = mode === "cluster" ? createCluster({ rootNodes: [{ url }] }) : createClient({ url });
    await client.connect();
    const store = new RedisStore({ client });
    const session = { cookie: {}, text };
    await fill((i) => store.set(`${i}`, session));
    let requests = 0; // SETs come evenly, since the meter sees only parts of a replay
    return async () => {
      const id = `${pick(KEYS)}`;
      await store.get(id);
      await (++requests % 10 === 0 ? store.set(id, session) : store.touch(id, session));
    };
  },
  async bullmq() {
    const connection = connect();
    const { Queue, Worker } = require("bullmq");
    const queue = new Queue("{mail}", { connection });
    await new Worker("{mail}", async () => "sent", { connection }).waitUntilReady();
    return () => queue.add("send", { text }, { removeOnComplete: 100 });
  },
  async limiter() {
    const storeClient = connect();
    const { RateLimiterRedis } = require("rate-limiter-flexible");
    const limiter = new RateLimiterRedis({ storeClient, points: 1e6, duration: 60 });
    return () => limiter.consume(pick(KEYS));
  },
  async leaderboard() {
    const client = connect();
    await fill((i) => client.zadd("board", i, `player:${i}`));
    return async () => {
      await client.zincrby("board", 1, `player:${pick(KEYS)}`);
      await client.zrevrank("board", `player:${pick(KEYS)}`);
      await client.zrevrange("board", 0, 49, "WITHSCORES");
    };
  },
  async mget() {
    const client = connect();
    await fill((i) => client.set(`item:{${i % 5}}:${i}`, text, "EX", 3600));
    return () => {
      const tag = pick(5);
      return client.mget(times(10, () => `item:{${tag}}:${5 * pick(KEYS / 4) + tag}`));
    };
  },
  async pipelines() {
    const client = connect();
    await fill((i) => client.set(`row:{${i % 5}}:${i}`, text));
    return () => {
      const tag = pick(5);
      return client.pipeline(times(50, () => ["get", `row:{${tag}}:${5 * pick(KEYS / 5) + tag}`])).exec();
    };
  },
  async group() {
    const client = connect();
    await client.xgroup("CREATE", "events", "readers", "$", "MKSTREAM");
    const reader = connect();
    forever(async () => {
      const reply = await reader.xreadgroup("GROUP", "readers", "one", "COUNT", 10, "BLOCK", 500, "STREAMS", "events", ">");
      if (reply) await reader.xack("events", "readers", ...reply[0][1].map(([id]) => id));
    });
    return () => client.xadd("events", "MAXLEN", "~", 1000, "*", "text", text);
  },
};

kinds[kind]().then(async (step) => {
  await step();
  console.log("running");
  await forever(() => step().then(() => pause(5)));
});
