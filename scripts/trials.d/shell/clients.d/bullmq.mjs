// One run of BullMQ on a cluster whose slots move, and of whose primaries one
// is killed. Prints a line of counts, separated by tabs:
//
//   added    jobs that BullMQ accepted
//   failed   jobs that it refused with an error
//   left     accepted jobs that no worker has run at the end
//   doubled  jobs that ran more than once, unless the kill met their first run
//   down     milliseconds for which the cluster said that it is down
//
// The last field counts the errors of adds and workers by their text.
//
// The clients make no ready check, unless READY_CHECK is set. With the check,
// workers stall now and then on any server. BullMQ connects anew if BZPOPMIN
// has no answer for six seconds. If the cluster is down at that moment, ioredis
// tries again, but never settles the promise of connect(), which BullMQ awaits.
//
// Usage: node bullmq.mjs SERVER SEED
import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { load } from './check.mjs'
import { Cluster } from './cluster.mjs'

const { Queue, Worker } = load('bullmq')
const Redis = load('ioredis')

const queueCount = 4
const addEveryMillis = 100 // for each queue
const delaysMillis = [0, 0, 0, 0, 200] // of the jobs in turn
const movesAroundKill = 6 // before it, and again after it
const moveEveryMillis = 700
const killReachMillis = 250 // a job that runs so near the kill may not be marked as done, on any server
const drainMillis = 40_000 // how long workers may take for the last jobs
// A job's lock outlasts a failover. If its worker has lost an answer, the job
// runs again before drainMillis are over.
const workerOptions = { concurrency: 2, lockDuration: 20_000, lockRenewTime: 4000, stalledInterval: 2000 }

const [program, seed] = process.argv.slice(2)

let draws = 0

// pick returns an element of a list. The seed decides which.
function pick(list) {
  const digest = createHash('sha1').update(`${seed} ${draws++}`).digest()
  return list[digest.readUInt32BE() % list.length]
}

// Tally counts what becomes of the jobs, which are numbered from 0.
class Tally {
  runs = [] // by job: the times at which it has run
  added = []
  failed = 0
  downMillis = 0
  killedAt = 0
  errors = new Map()

  error(who, error) {
    const text = `${who}: ${error.message.replace(/.*Error: /, '').split(/ +\d|\./)[0]}`
    this.errors.set(text, (this.errors.get(text) ?? 0) + 1)
  }

  left() {
    return this.added.filter(job => this.runs[job].length === 0).length
  }

  toString() {
    const doubled = this.runs.filter(times => times.length > 1 && Math.abs(times[0] - this.killedAt) > killReachMillis).length
    const errors = [...this.errors].map(([text, count]) => `${count} × ${text}`).join('; ')
    return [this.added.length, this.failed, this.left(), doubled, this.downMillis, errors].join('\t')
  }
}

// openQueue returns a queue that has a worker. Each has a client of its own,
// as in separate processes.
async function openQueue(name, cluster, tally) {
  const addresses = cluster.nodes.map(({ host, port }) => ({ host, port }))
  const options = { enableReadyCheck: Boolean(process.env.READY_CHECK), redisOptions: { maxRetriesPerRequest: null } }
  const connect = () => new Redis.Cluster(addresses, options)
  const queue = new Queue(name, { connection: connect(), defaultJobOptions: { removeOnComplete: 50 } })
  const worker = new Worker(name, async job => void tally.runs[job.data.job].push(Date.now()), { connection: connect(), ...workerOptions })
  queue.on('error', error => tally.error('queue', error))
  worker.on('error', error => tally.error('worker', error))
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()])
  return queue
}

// add adds the next job to a queue.
async function add(queue, tally) {
  const job = tally.runs.push([]) - 1
  try {
    await queue.add('job', { job }, { delay: delaysMillis[job % delaysMillis.length] })
    tally.added.push(job)
  } catch (error) {
    tally.failed++
    tally.error('add', error)
  }
}

// moveSome moves some of the slots, one after the other, to other primaries.
async function moveSome(cluster, slots) {
  for (let i = 0; i < movesAroundKill; i++) {
    await sleep(moveEveryMillis)
    const slot = pick(slots)
    const owner = await cluster.owner(slot)
    await cluster.move(slot, pick((await cluster.primaries()).filter(node => node !== owner)))
  }
}

const cluster = new Cluster()
await cluster.start(program)
const tally = new Tally()
const names = Array.from({ length: queueCount }, (_, i) => `{queue${i}}`)
const slots = await Promise.all(names.map(name => cluster.nodes[0].client.cluster('KEYSLOT', name)))
const queues = await Promise.all(names.map(name => openQueue(name, cluster, tally)))

const adding = setInterval(() => queues.forEach(queue => add(queue, tally)), addEveryMillis)
await moveSome(cluster, slots)
const victim = await cluster.owner(pick(slots))
tally.killedAt = Date.now()
tally.downMillis = await cluster.kill(victim)
await moveSome(cluster, slots)
clearInterval(adding)

const unanswered = () => tally.runs.length - tally.added.length - tally.failed
const limit = Date.now() + drainMillis
const active = async () => (await Promise.all(queues.map(queue => queue.getActiveCount().catch(() => 1)))).some(Boolean)
while (Date.now() < limit && (tally.left() + unanswered() > 0 || (await active()))) await sleep(200)
tally.failed += unanswered()
console.log(String(tally))
process.exit(0) // a worker that has stalled would never close
