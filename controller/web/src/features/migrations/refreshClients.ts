import { api, call } from '@/api'

const pauseMs = 500
/** Fifteen seconds are enough for a healthy ring. */
const tries = 30

/** Lets the agents list their clients before a plan is read: their last list can be an hour old. */
export async function refreshClients(cluster: string) {
  try {
    const { look } = await call(api.askClusterHealth, cluster)
    for (let i = 0; i < tries; i++) {
      const { members } = await call(api.checkClusterHealth, cluster)
      if ((members ?? []).every((member) => !member.node || (member.look ?? 0) >= look)) return
      await new Promise((resolve) => setTimeout(resolve, pauseMs))
    }
  } catch {
    // A user who may not ask gets a plan from the last list.
  }
}
