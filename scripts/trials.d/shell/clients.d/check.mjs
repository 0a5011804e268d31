// The common part of the JavaScript clients. It runs named uses, and prints for
// each a line on standard output: whether it passed, or why not.
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import path from 'node:path'

// load imports a package from the temporary folder into which scripts/trials clients
// fetched it.
export const load = createRequire(path.join(process.env.CLIENTS_PACKAGES, 'x.js'))

export const same = assert.deepEqual

// plain returns a reply as plain arrays and objects, which comparisons print
// well.
export const plain = value => JSON.parse(JSON.stringify(value))

// until calls holds repeatedly until it returns true, or fails after ten seconds.
// Meanwhile another connection does its work.
export async function until(holds) {
  const limit = Date.now() + 10_000
  while (!(await holds())) {
    assert(Date.now() < limit, 'not within ten seconds')
    await new Promise(resolve => setImmediate(resolve))
  }
}

// fails returns the message of the error with which a promise is rejected.
export async function fails(promise) {
  try {
    await promise
  } catch (error) {
    return error.message
  }
  assert.fail('no error')
}

const useMillis = 20_000

// run runs the uses one after the other. Each is a function that gets a new
// client from make. end closes the client afterwards.
export async function run(client, uses, make, end) {
  for (const [name, use] of Object.entries(uses)) {
    let made, timer
    const late = new Promise((_, reject) => {
      timer = setTimeout(() => reject(new Error(`not done in ${useMillis} ms`)), useMillis)
    })
    try {
      made = await Promise.race([make(), late])
      await Promise.race([use(made), late])
      console.log(`ok\t${client}\t${name}`)
    } catch (error) {
      console.log(`FAIL\t${client}\t${name}\t${String(error.message).replace(/\s+/g, ' ')}`)
    } finally {
      clearTimeout(timer)
      if (made) await end(made)
    }
  }
}
