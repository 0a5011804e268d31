// A driver for Valkey GLIDE (the npm package @valkey/valkey-glide) with its
// default settings.
async function connect(settings) {
  const { library: glide, version, declared } = load('@valkey/valkey-glide', 2)
  glide.Logger.setLoggerConfig('off') // it prints to standard output, where the answers go
  const { tls } = settings
  if (tls?.cert) throw new Refusal(`--tls-cert: valkey-glide ${version} for Node has no option for a client's certificate`)
  if (given(settings, '--tls-server-name', true) && settings.addrs.some(address => place(address).host !== tls.server_name)) {
    throw new Refusal('--tls-server-name: valkey-glide always expects the name of the host to which it connects')
  }
  if (settings.username && !settings.password) throw new Refusal('valkey-glide cannot log in as a user without a password')
  const kind = settings.cluster ? 'GlideClusterClient' : 'GlideClient'
  const names = declared('build-ts/BaseClient', 'build-ts/' + kind)
  checkNames(settings.options, names, kind)
  checkNames(settings.options.advancedConfiguration, names, kind)
  if (settings.map && !names.has('addressResolver')) throw new Refusal(`--map: valkey-glide ${version} cannot map addresses`)
  const readFrom = { replica: 'preferReplica', any: 'allNodes' }[settings.read_from] ?? 'primary'
  const client = await glide[kind].createClient(configure({
    addresses: settings.addrs.map(place), useTLS: Boolean(tls), defaultDecoder: glide.Decoder.Bytes,
    credentials: settings.password && { username: settings.username, password: settings.password },
    // Beyond this limit the library fails requests, so --connections and --pipeline would not hold.
    inflightRequestsLimit: settings.clients > glide.DEFAULT_INFLIGHT_REQUESTS_LIMIT ? settings.clients : undefined,
    advancedConfiguration: tls && { tlsAdvancedConfiguration: { insecure: tls.skip_verify, rootCertificates: certificates(tls).ca } },
  }, settings.options, {
    protocol: given(settings, '--resp', glide.ProtocolVersion['RESP' + settings.resp]),
    requestTimeout: given(settings, '--timeout', settings.timeout_ms),
    readFrom: given(settings, '--read-from', readFrom),
    addressResolver: settings.map && ((host, port) => {
      const there = place(settings.map[`${host}:${port}`] ?? `${host}:${port}`)
      return [there.host, there.port]
    }),
  }))
  if (!(readFrom in client.MAP_READ_FROM_STRATEGY)) {
    throw new Refusal(`--read-from any: valkey-glide ${version} reads either from primaries or from replicas`)
  }
  const follows = ['--resp', '--timeout', '--pipeline', '--read-from', '--map', '--tls-ca', '--tls-server-name', '--tls-skip-verify']
  return { client: { client, glide }, library: 'valkey-glide ' + version, follows }
}

async function call({ client, glide }, words) {
  try {
    return await client.customCommand(words)
  } catch (error) {
    if (error instanceof glide.TimeoutError) throw new TimeoutError(error.message)
    const said = /^(?:An error was signalled by the server.*?: )?([A-Z][A-Z]+\b.*)/s.exec(error.message)
    if (error.constructor === glide.RequestError && said) throw new ServerError(said[1])
    throw error
  }
}
