/** Recurring jobs, each run by the member of a ring that owns its name. */
export class JobRunner {
  #node
  #ring
  #jobs
  #run
  #everyMs
  /** The running jobs by name, each with its abort controller and its result. */
  #running = new Map()
  #timer

  /** `run(job, signal)` does the work; the signal aborts when another member owns the job. */
  constructor(node, ring, { jobs, run, everyMs = 1000 }) {
    this.#node = node
    this.#ring = ring
    this.#jobs = jobs
    this.#run = run
    this.#everyMs = everyMs
  }

  /** Joins the ring. A leaving member finishes its running jobs before others own them. */
  async start() {
    this.#node.handle('run', (job) => this.#once(job))
    this.#timer = setInterval(() => this.#runOwn(), this.#everyMs)
    void this.#follow(this.#ring.changes())
    await this.#ring.join({ onDrain: () => this.#drain() })
  }

  #runOwn() {
    for (const job of this.#jobs)
      if (this.#ring.owns(job)) this.#once(job).catch((error) => console.error(`${job} failed: ${error.message}`))
  }

  /** Runs a job. Concurrent callers share the run and its result. */
  #once(job) {
    if (!this.#running.has(job)) {
      const stop = new AbortController()
      const result = this.#run(job, stop.signal).finally(() => this.#running.delete(job))
      this.#running.set(job, { stop, result })
    }
    return this.#running.get(job).result
  }

  /** Stops the running jobs that another member owns now. */
  async #follow(changes) {
    for await (const { lost } of changes)
      if (lost.length > 0) for (const [job, { stop }] of this.#running) if (!this.#ring.owns(job)) stop.abort()
  }

  async #drain() {
    clearInterval(this.#timer)
    await Promise.allSettled(Array.from(this.#running.values(), ({ result }) => result))
  }
}
