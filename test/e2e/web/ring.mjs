// Three real nodes from ring_test.go, and what an operator does on their hosts.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { openSync } from 'node:fs'
import { after } from 'node:test'
import { connect } from 'node:tls'
import { browser, button } from './browser.mjs'
import { actByKeys, press, submitByKeys } from './keyboard.mjs'
import { admin, tenant } from './system.mjs'

export const { nodes, spare, startSpare } = JSON.parse(process.env.CSM_RING)

/** The ring's cluster. Two empty ones have names that differ from it only after a "_" or a ".". */
export const cluster = `${tenant}/clusters/books_eu`
export const neighbours = ['books', 'books.eu'].map((id) => `${tenant}/clusters/${id}`)

export const restarts = { timeout: 900_000 }

const agents = new Map()
after(() => {
  for (const agent of agents.values()) agent.kill()
  return browser.close()
})

/** Runs the page's command. The hosts share this machine, so it also names the node's own files. */
export function paste(command, node) {
  const env = {
    PATH: `${process.env.CSM_PROGRAMS}:${process.env.PATH}`,
    CSM_AGENT_CONFIG: `${node.Dir}/agent.yaml`,
  }
  const line = command.replace('--start', `--start --cassandra ${node.Config}`)
  const log = openSync(`${node.Dir}/agent.log`, 'a')
  agents.set(node, spawn('sh', ['-c', `exec ${line}`], { env, stdio: ['ignore', log, log] }))
}

export const stopAgent = (node) => agents.get(node).kill()

/** Adds the cluster and its nodes by keyboard. Linux leaves loopback by 127.0.0.1, so each node needs that name too. */
export async function addCluster(page) {
  for (const name of neighbours) await admin(`${tenant}/clusters`, { id: name.split('/').at(-1), authority: 'root' })
  await press(page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Clusters' }))
  await submitByKeys(page, 'Add a cluster', { Name: 'books_eu' }, 'Continue')

  const lines = nodes.map(({ Name, Address }) => `${Name} ${Address} 127.0.0.1`).join('\n')
  const dialog = await actByKeys(page, 'Add nodes', { Nodes: lines }, 'Show the commands')
  await button(dialog, 'Done').waitFor()
  for (const [i, command] of (await dialog.locator('pre').allTextContents()).entries()) paste(command, nodes[i])
  await dialog.getByText(/^Joined$/).nth(2).waitFor()
  await press(button(dialog, 'Done'))
}

/** The common names of the CAs that signed what the nodes serve to clients. */
export function servedIssuers(hosts = nodes) {
  return Promise.all(
    hosts.map(async ({ Address }) => {
      const socket = connect({ host: Address, port: 9042, rejectUnauthorized: false, minVersion: 'TLSv1.3' })
      await once(socket, 'secureConnect', { signal: AbortSignal.timeout(30_000) })
      const { issuer } = socket.getPeerCertificate()
      socket.destroy()
      return issuer.CN
    }),
  )
}

export async function checkNeighboursUntouched() {
  for (const name of neighbours) {
    assert.equal((await admin(name)).nodes, 0)
    assert.deepEqual((await admin(`${name}/migrations`)).items ?? [], [])
  }
}
