// A driver for iovalkey. For another client, change these two functions.
const Valkey = require('iovalkey')

// connect returns a connected client, the library's name and version, and the
// flags that the driver follows. loadgen refuses the others.
async function connect(settings) {
  const [host, port] = settings.addrs[0].split(':')
  if (settings.tls) throw new Refusal('this driver does not pass settings.tls to its library')
  const one = { username: settings.username, password: settings.password }
  if (settings.given.includes('--timeout')) one.commandTimeout = settings.timeout_ms
  const client = settings.cluster
    ? new Valkey.Cluster([{ host, port }], { ...settings.options, redisOptions: { ...one, ...settings.options.redisOptions } })
    : new Valkey({ host, port, ...one, ...settings.options })
  await client.ping()
  const follows = ['--timeout', '--pipeline', ...settings.resp === 2 ? ['--resp'] : []]
  return { client, library: 'iovalkey ' + require('iovalkey/package.json').version, follows }
}

// call runs a command, whose words are Buffers, and returns the reply, in Buffers too.
async function call(client, words) {
  try {
    return await client.callBuffer(words[0].toString(), ...words.slice(1))
  } catch (error) {
    if (error.message === 'Command timed out') throw new TimeoutError(error.message)
    throw error.name === 'ReplyError' ? new ServerError(error.message) : error
  }
}
