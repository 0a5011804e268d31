// A driver for node-redis (the npm package redis) with its default settings.
async function connect(settings) {
  const { library: redis, version, declared } = load('redis', 5, '@redis/client')
  if (settings.read_from === 'replica') {
    throw new Refusal('--read-from replica: node-redis reads from the primary too; use --read-from any')
  }
  if (given(settings, '--timeout', true) && !declared('dist/lib/client/commands-queue').has('rejectInFlight')) {
    throw new Refusal(`--timeout: node-redis ${version} waits without limit for the reply to a command that it has sent`)
  }
  const caches = Boolean(settings.options.clientSideCache)
  if (caches && given(settings, '--resp', settings.resp) === 2) {
    throw new Refusal('--resp 2: node-redis has a client-side cache only with RESP 3')
  }
  const access = {
    username: settings.username, password: settings.password,
    socket: settings.tls ? { tls: true, ...certificates(settings.tls) } : {},
  }
  const own = {
    commandOptions: settings.replies && { typeMapping: { [redis.RESP_TYPES.BLOB_STRING]: Buffer } },
    ...caches && { RESP: 3, modules: { cached: { read } } },
  }
  const flags = {
    RESP: given(settings, '--resp', settings.resp),
    commandOptions: given(settings, '--timeout', { timeout: settings.timeout_ms, rejectInFlight: true }),
  }
  const ofNode = declared('dist/lib/client/index', 'dist/lib/RESP/types')
  let client
  if (settings.cluster) {
    checkNames(settings.options, declared('dist/lib/cluster/index', 'dist/lib/RESP/types'), 'node-redis for a cluster',
      name => ofNode.has(name) && `defaults.${name}`)
    checkNames(settings.options.defaults, ofNode, 'node-redis for a node')
    const rootNodes = settings.addrs.map(address => ({ socket: place(address) }))
    client = redis.createCluster(configure({ ...own, rootNodes, defaults: access }, settings.options, {
      ...flags, useReplicas: given(settings, '--read-from', 'read_from' in settings),
      nodeAddressMap: settings.map && (address => place(settings.map[address] ?? address)),
    }))
  } else {
    checkNames(settings.options, ofNode, 'node-redis for a standalone server')
    Object.assign(access.socket, place(settings.addrs[0]))
    client = redis.createClient(configure({ ...own, ...access }, settings.options, flags))
  }
  client.on('error', error => console.error(error.message)) // it reconnects
  await client.connect()
  const follows = ['--resp', '--timeout', '--pipeline', '--read-from', '--map', ...tlsFlags]
  return { client: { client, redis, cluster: settings.cluster, caches }, library: 'node-redis ' + version, follows }
}

// read stands for all of the library's methods that read, such as get. They ask
// the client-side cache, which sendCommand does not. The cache must know every
// key of a command, to forget the reply when one changes.
const read = {
  IS_READ_ONLY: true,
  parseCommand(parser, args, key) {
    const onlyKeys = /^(MGET|EXISTS|SINTER|SUNION|SDIFF|PFCOUNT)$/i.test(args[0])
    args.forEach((arg, i) => i === key || onlyKeys && i > key ? parser.pushKey(arg) : parser.push(arg))
  },
}

async function call({ client, redis, cluster, caches }, words, key, write) {
  const args = [words[0].toString(), ...words.slice(1)]
  try {
    if (caches && key && !write) return await client.cached.read(args, key)
    return await (cluster ? client.sendCommand(key ? args[key] : undefined, !write, args) : client.sendCommand(args))
  } catch (error) {
    if (error instanceof redis.ErrorReply) throw new ServerError(error.message)
    if (/Timeout/.test(error.constructor.name)) throw new TimeoutError(error.message)
    throw error
  }
}

