
// The protocol with loadgen; nothing below depends on the library.
const fs = require('node:fs')

async function serve() {
  console.log = console.info = console.debug = console.error // standard output is only for answers
  const now = process.hrtime.bigint
  let inbox = Buffer.alloc(0), outbox = []

  const answer = async (number, words, key, write) => {
    const taken = now(), marks = { written: 0n, answered: 0n, sent: 0 }
    let ending = 0, reply = '', text = ''
    try {
      if (words.length) reply = await call(client, words, key, write, marks)
      if (reply === null || reply === undefined) ending = 1
      else if (settings.replies && words.length) text = encode(reply)
    } catch (error) { // after other errors than a server's, the server may have run the command
      ending = error instanceof ServerError ? 2 : error instanceof TimeoutError ? 3 : 4
      text = Buffer.from(ending === 4 ? `${error.name}: ${error.message}` : error.message).subarray(0, 4096).toString('latin1')
    }
    const head = Buffer.alloc(48)
    head.writeUInt32LE(44 + text.length, 0)
    head.writeUInt32LE(number, 4)
    head[8] = ending
    head[9] = Math.min(marks.sent, 255)
    head.writeUInt32LE(reply?.length ?? 0, 12)
    head.writeBigInt64LE(taken, 16)
    head.writeBigInt64LE(marks.written, 24)
    head.writeBigInt64LE(marks.answered, 32)
    head.writeBigInt64LE(now(), 40)
    if (outbox.push(head, Buffer.from(text, 'latin1')) === 2) setImmediate(flush)
  }

  const flush = () => {
    const all = Buffer.concat(outbox)
    outbox = []
    for (let at = 0; at < all.length;) at += fs.writeSync(1, all, at)
  }

  const read = data => {
    inbox = inbox.length ? Buffer.concat([inbox, data]) : data
    while (inbox.length >= 4 && inbox.length >= 4 + inbox.readUInt32LE(0)) {
      const words = [], end = 4 + inbox.readUInt32LE(0)
      for (let at = 20; at < end;) {
        const size = inbox.readUInt32LE(at)
        words.push(inbox.subarray(at + 4, at += 4 + size))
      }
      answer(inbox.readUInt32LE(4), words, inbox[17], inbox[16] === 1)
      inbox = inbox.subarray(end)
    }
  }

  const settings = JSON.parse(await new Promise(resolve => process.stdin.once('data', resolve))) // requests follow the greeting
  process.stdin.pause()
  const { client, library, follows } = await connect(settings)
  greet({ library, runtime: 'Node ' + process.versions.node, replies: true, follows })
  process.stdin.on('data', read).on('end', () => process.exit()).resume() // the input ends when loadgen does
}

const greet = greeting => fs.writeSync(1, JSON.stringify({ version: 1, ...greeting }) + '\n')

// encode returns a reply in RESP, for loadgen to check. Long strings are cut.
const encode = reply => {
  if (reply === null || reply === undefined) return '$-1\r\n'
  if (typeof reply === 'string') reply = Buffer.from(reply)
  if (Buffer.isBuffer(reply)) {
    const start = reply.subarray(0, 64).toString('latin1')
    return `$${start.length}\r\n${start}\r\n`
  }
  if (typeof reply !== 'object') return `:${+reply}\r\n`
  const parts = Array.isArray(reply) ? reply : (reply instanceof Map ? [...reply] : Object.entries(reply)).flat()
  return `*${parts.length}\r\n` + parts.map(encode).join('')
}

class ServerError extends Error {} // the server answered with this error
class TimeoutError extends Error {}
class Refusal extends Error {} // the library cannot do what the user asks for

serve().catch(error => {
  if (error instanceof Refusal) greet({ refused: error.message })
  else console.error(error)
  process.exit(1)
})
