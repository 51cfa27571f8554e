export interface Connection {
  state: 'connecting' | 'live' | 'lost'
  /** When it was lost. */
  since?: string
}

interface Options {
  /** Runs before each attempt to connect but the first. */
  prepare: () => Promise<unknown>
  open: () => WebSocket
  onChange: (name: string) => void
  /** Changes may have been missed. */
  onGap: () => void
  /** The controller has refused the subscription, so the user's access has changed. */
  onRefused: () => void
  onConnection: (connection: Connection) => void
  /** Receives the age of the controller's state, in the form of the header CSM-Age. */
  onAge: (age: string) => void
}

interface Message {
  type: 'SUBSCRIBED' | 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR'
  object?: { name?: string; status?: number }
  age?: string
}

// The controller sends a bookmark every 15 s.
const longestSilence = 35_000
const longestPause = 5000

/** The names of all changed resources that the user may see. It reconnects until it is stopped. */
export class Stream {
  private socket?: WebSocket
  private timer?: ReturnType<typeof setTimeout>
  private failures = 0
  private lastHeard = new Date()
  private stopped = false

  constructor(private readonly options: Options) {
    void this.connect()
  }

  stop() {
    this.stopped = true
    this.disconnect()
  }

  private async connect() {
    try {
      if (this.failures > 0) await this.options.prepare()
    } catch {
      return this.retry()
    }
    if (this.stopped) return
    const socket = this.options.open()
    socket.onopen = () =>
      socket.send(JSON.stringify({ type: 'SUBSCRIBE', id: 'all', collection: 'events', namesOnly: true }))
    socket.onmessage = ({ data }) => this.receive(JSON.parse(data))
    socket.onclose = () => this.retry()
    this.socket = socket
    this.expectMessage()
  }

  private receive({ type, object, age }: Message) {
    if (type === 'ERROR' && object?.status === 403) this.options.onRefused()
    // The stream fell behind, or its token expired. A new subscription recovers from both.
    if (type === 'ERROR') return this.retry()
    this.lastHeard = new Date()
    this.expectMessage()
    if (type === 'SUBSCRIBED') {
      this.options.onConnection({ state: 'live' })
      this.options.onGap()
      return
    }
    this.failures = 0
    if (type === 'BOOKMARK') this.options.onAge(age ?? '0')
    if (object?.name) this.options.onChange(object.name)
  }

  private expectMessage() {
    clearTimeout(this.timer)
    this.timer = setTimeout(() => this.retry(), longestSilence)
  }

  private retry() {
    if (this.stopped) return
    this.disconnect()
    // The first attempt follows at once, so an expired token does not show as an outage.
    if (this.failures > 0) this.options.onConnection({ state: 'lost', since: this.lastHeard.toISOString() })
    const pause = Math.min(250 * (2 ** this.failures++ - 1), longestPause)
    this.timer = setTimeout(() => this.connect(), pause * (0.5 + Math.random() / 2))
  }

  private disconnect() {
    clearTimeout(this.timer)
    if (!this.socket) return
    this.socket.onclose = this.socket.onmessage = null
    this.socket.close()
    this.socket = undefined
  }
}
