// A driver for ioredis with its default settings.
async function connect(settings) {
  const { library: Redis, version, declared } = load('ioredis', 5)
  const ofNode = declared('built/redis/RedisOptions', 'built/connectors/StandaloneConnector',
    'built/connectors/SentinelConnector/index', 'built/utils/Commander').add('host').add('port').add('family').add('path')
  const speaksBoth = parseInt(version) >= 6
  if (given(settings, '--resp', settings.resp) === 3 && !speaksBoth) {
    throw new Refusal(`--resp 3: ioredis ${version} speaks only RESP 2`)
  }
  const access = {
    username: settings.username, password: settings.password ?? (settings.username && ''),
    tls: settings.tls && certificates(settings.tls),
  }
  const flags = {
    protocol: given(settings, '--resp', settings.resp),
    commandTimeout: given(settings, '--timeout', settings.timeout_ms),
  }
  let client
  if (settings.cluster) {
    checkNames(settings.options, declared('built/cluster/ClusterOptions', 'built/utils/Commander'), 'ioredis for a cluster',
      name => ofNode.has(name) && `redisOptions.${name}`)
    checkNames(settings.options.redisOptions, ofNode, 'ioredis for a node')
    const natMap = settings.map && Object.fromEntries(Object.entries(settings.map).map(([from, to]) => [from, place(to)]))
    client = new Redis.Cluster(settings.addrs.map(place), configure({ redisOptions: access }, settings.options, {
      redisOptions: flags, natMap,
      commandTimeoutIncludesOfflineQueue: given(settings, '--timeout', true),
      scaleReads: given(settings, '--read-from', { replica: 'slave', any: 'all' }[settings.read_from] ?? 'master'),
    }))
  } else {
    checkNames(settings.options, ofNode, 'ioredis for a standalone server')
    client = new Redis(configure({ ...access, ...place(settings.addrs[0]) }, settings.options, flags))
  }
  client.on('error', error => console.error(error.message)) // it reconnects
  await client.ping()
  const follows = ['--resp', '--timeout', '--pipeline', '--read-from', '--map', ...tlsFlags]
  return { client: { client, Redis }, library: 'ioredis ' + version, follows }
}

async function call({ client, Redis }, words, key, write, marks) {
  const command = new Redis.Command(words[0].toString(), words.slice(1), { replyEncoding: null })
  const { toWritable, transformReply } = command
  command.toWritable = function (socket) {
    marks.written = process.hrtime.bigint()
    marks.answered = 0n
    marks.sent++
    return toWritable.call(this, socket)
  }
  command.transformReply = function (reply) {
    marks.answered = process.hrtime.bigint()
    return transformReply.call(this, reply)
  }
  try {
    return await client.sendCommand(command)
  } catch (error) {
    if (error.name === 'ReplyError') throw new ServerError(error.message)
    if (error.message === 'Command timed out') throw new TimeoutError(error.message)
    throw error
  }
}
