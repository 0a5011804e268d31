// A cluster of three primaries with a replica each, for a trial that moves its
// slots and kills its nodes. redis-cli creates it. Its servers end with this
// process.
import { execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { load } from './check.mjs'

const { Redis } = load('ioredis')

const busWaiver = fileURLToPath(new URL('../../trial/bus-waiver', import.meta.url))
const host = '127.0.0.1'
const nodeCount = 6
const nodeTimeoutMillis = 5000
const patienceMillis = 60_000 // for a start, and for a failover
const pollMillis = 100
const keysPerMigrate = 10 // as in redis-cli --cluster reshard

// eventually calls holds until it returns true. An exception counts as false.
async function eventually(what, holds) {
  const limit = Date.now() + patienceMillis
  while (!(await holds().catch(() => false))) {
    if (Date.now() > limit) throw new Error(`${what}: not within ${patienceMillis} ms`)
    await sleep(pollMillis)
  }
}

// freePorts returns different ports on which nothing listens.
async function freePorts(count) {
  const listeners = Array.from({ length: count }, () => createServer().listen(0, host))
  await Promise.all(listeners.map(listener => once(listener, 'listening')))
  const ports = listeners.map(listener => listener.address().port)
  await Promise.all(listeners.map(listener => once(listener.close(), 'close')))
  return ports
}

// startNode starts a server in a new folder below dir.
function startNode(program, dir, port, busPort) {
  const home = path.join(dir, String(port))
  mkdirSync(home)
  const settings = {
    port,
    bind: host,
    dir: home,
    save: '',
    logfile: path.join(home, 'log'),
    'cluster-enabled': 'yes',
    'cluster-port': busPort,
    'cluster-node-timeout': nodeTimeoutMillis,
    'repl-diskless-sync-delay': 0,
  }
  const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)])
  const waiver = execFileSync(busWaiver, [program], { encoding: 'utf8' }).trim()
  if (waiver) args.push(...`--${waiver}`.split(' '))
  const child = spawn(program, args, { stdio: 'ignore' })
  const client = new Redis({ host, port, protocol: 2, enableOfflineQueue: false, retryStrategy: () => 100 })
  client.on('error', () => {}) // the commands fail too
  return { host, port, child, client }
}

export class Cluster {
  nodes = [] // those that live
  #dir = mkdtempSync(path.join(tmpdir(), 'cluster'))

  // start starts the servers, and returns when every replica has its data.
  async start(program) {
    process.on('exit', () => this.#end())
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1))
    const ports = await freePorts(2 * nodeCount)
    while (ports.length > 0) this.nodes.push(startNode(program, this.#dir, ports.pop(), ports.pop()))
    for (const node of this.nodes) {
      await eventually(`start of ${program}`, async () => (node.id = await node.client.cluster('MYID')))
    }
    const addresses = this.nodes.map(node => `${host}:${node.port}`)
    await promisify(execFile)('redis-cli', ['--cluster', 'create', ...addresses, '--cluster-replicas', '1', '--cluster-yes'])
    await eventually('replication', async () => {
      const reports = await Promise.all(this.nodes.map(node => node.client.info('replication')))
      return reports.filter(report => report.includes('master_link_status:up')).length === nodeCount / 2
    })
    await this.#whole()
  }

  // primaries returns the nodes that own slots.
  async primaries() {
    const ranges = await this.nodes[0].client.cluster('SLOTS')
    return this.nodes.filter(node => ranges.some(([, , [, port]]) => port === node.port))
  }

  // owner returns the primary of a slot.
  async owner(slot, asked = this.nodes[0]) {
    const ranges = await asked.client.cluster('SLOTS')
    const [, , [, port]] = ranges.find(([first, last]) => first <= slot && slot <= last)
    return this.nodes.find(node => node.port === port)
  }

  // move moves a slot key by key, as redis-cli does. It returns when all nodes
  // know the new owner.
  async move(slot, to) {
    const from = await this.owner(slot)
    const others = (await this.primaries()).filter(node => node !== from && node !== to)
    await to.client.cluster('SETSLOT', slot, 'IMPORTING', from.id)
    await from.client.cluster('SETSLOT', slot, 'MIGRATING', to.id)
    for (;;) {
      const keys = await from.client.cluster('GETKEYSINSLOT', slot, keysPerMigrate)
      if (keys.length === 0) break
      await from.client.migrate(host, to.port, '', 0, patienceMillis, 'KEYS', ...keys)
    }
    for (const node of [to, from, ...others]) await node.client.cluster('SETSLOT', slot, 'NODE', to.id)
    for (const node of this.nodes) {
      await eventually(`move of slot ${slot}`, async () => (await this.owner(slot, node)) === to)
    }
  }

  // kill kills a primary, and returns when its replica serves instead. The result
  // is the time in milliseconds for which another node said that the cluster is down.
  async kill(primary) {
    this.nodes = this.nodes.filter(node => node !== primary)
    primary.client.disconnect()
    primary.child.kill('SIGKILL')
    const down = []
    const watching = setInterval(async () => {
      const report = await this.nodes[0].client.cluster('INFO').catch(() => '')
      if (report.includes('cluster_state:fail')) down.push(Date.now())
    }, pollMillis)
    await this.#whole()
    clearInterval(watching)
    return down.length === 0 ? 0 : down.at(-1) - down[0] + pollMillis
  }

  // whole waits until every node serves, and sends clients only to live nodes.
  async #whole() {
    const lives = ([, , [, port]]) => this.nodes.some(node => node.port === port)
    for (const { client } of this.nodes) {
      await eventually('a whole cluster', async () =>
        (await client.cluster('SLOTS')).every(lives) && (await client.cluster('INFO')).includes('cluster_state:ok'))
    }
  }

  #end() {
    for (const node of this.nodes) node.child.kill('SIGKILL')
    rmSync(this.#dir, { recursive: true, maxRetries: 3 })
  }
}
