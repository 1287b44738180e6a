import { sleep } from "@coterie/node-kit";
import { CompactedError } from "@coterie/store";
import type { Calls, RequestStream } from "../../calls.ts";
import { EtcdError } from "../../errors.ts";
import * as errors from "../../etcd-errors.ts";
import * as wire from "../../gen/etcd.ts";
import { statusNames } from "../../grpc/status.ts";
import type { Backend, Caller } from "../backend.ts";
import { rangeOf } from "../kv/operations.ts";
import { Watch } from "./watch.ts";

/** The watch id of responses about the stream itself, and of watches that were rejected. */
const streamWatchId = -1;
/** The number of revisions that a watch reads before the other watches, and then other clients, get their turn. */
const revisionsAtOnce = 1_000;

type Stream = RequestStream<wire.WatchRequest, wire.WatchResponse>;

/** Adds the calls of etcd's service Watch. */
export function addWatches(calls: Calls, backend: Backend): void {
  calls.stream("Watch/Watch", wire.WatchRequest, wire.WatchResponse, async (stream, caller) => {
    const watches = new Watches(backend, caller, stream);
    try {
      // The watches continue after the client's last request, until the client ends the call.
      await Promise.all([watches.receiveAll(), watches.sendAll()]);
    } finally {
      watches.close();
    }
  });
}

/**
 * The watches of one client stream. One loop sends all their events and progress notifications. So a notification can never
 * overtake an event, even if the client reads slowly.
 */
class Watches {
  readonly #backend: Backend;
  readonly #caller: Caller;
  readonly #stream: Stream;
  readonly #open: Map<number, Watch> = new Map();
  /** The watches that may have something to send. The others sleep, and cost a write nothing. */
  readonly #awake: Map<number, Watch> = new Map();
  #nextId = 0;
  #isClosed = false;
  /** Aborted to wake the loop when there is work. */
  #idle: AbortController = new AbortController();
  /** The number of progress requests that wait for a response. */
  #progressRequests = 0;
  #cancelTimer: (() => void) | undefined;

  constructor(backend: Backend, caller: Caller, stream: Stream) {
    this.#backend = backend;
    this.#caller = caller;
    this.#stream = stream;
    if (stream.signal.aborted) this.close();
    else stream.signal.addEventListener("abort", () => this.close(), { once: true });
  }

  #respond(watchId: number, more: Partial<wire.WatchResponse>, revision?: number): Promise<void> | undefined {
    return this.#stream.write({
      header: this.#backend.header(revision),
      watchId,
      created: false,
      canceled: false,
      compactRevision: 0,
      cancelReason: "",
      fragment: false,
      events: [],
      ...more,
    });
  }

  async receiveAll(): Promise<void> {
    for await (const { requestUnion: request } of this.#stream.requests) {
      if (request?.$case === "createRequest") await this.#create(request.value);
      else if (request?.$case === "cancelRequest") await this.#cancel(request.value.watchId, {});
      else if (request?.$case === "progressRequest") this.#progressRequests++;
      this.#idle.abort(null);
    }
  }

  async #create(request: wire.WatchCreateRequest): Promise<void> {
    if (request.startRevision < 0) return this.#reject(errors.compacted().message);
    // An empty key means all keys.
    const key = request.key.length === 0 ? new Uint8Array(1) : request.key;
    const keys = rangeOf(key, request.rangeEnd);
    try {
      await this.#backend.authorize(this.#caller, (rights) => rights.requireRead(keys));
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      return this.#reject(`rpc error: code = ${statusNames[error.code]} desc = ${error.message}`);
    }
    if (this.#isClosed) return;
    if (keys.to !== null && keys.from >= keys.to) return this.#reject("mvcc: watcher range is empty");
    if (this.#open.has(request.watchId) && request.watchId !== 0)
      return this.#reject("mvcc: duplicate watch ID provided on the WatchStream");
    let id = request.watchId;
    if (id === 0) while (this.#open.has(this.#nextId)) this.#nextId++;
    if (id === 0) id = this.#nextId++;
    const { api } = this.#backend;
    const after = request.startRevision > 0 ? request.startRevision - 1 : api.revision;
    this.#open.set(id, new Watch(request, api.follow(keys, after)));
    this.#wake(id);
    if (request.progressNotify && this.#cancelTimer === undefined) this.#startTimer();
    void this.#respond(id, { created: true });
  }

  #reject(cancelReason: string): Promise<void> | undefined {
    return this.#respond(streamWatchId, { created: true, canceled: true, cancelReason });
  }

  #cancel(id: number, reason: Partial<wire.WatchResponse>): Promise<void> | undefined {
    this.#open.get(id)?.endSleep();
    this.#awake.delete(id);
    return this.#open.delete(id) ? this.#respond(id, { canceled: true, ...reason }) : undefined;
  }

  #wake(id: number): void {
    const watch = this.#open.get(id)!;
    watch.endSleep();
    this.#awake.set(id, watch);
    this.#idle.abort(null);
  }

  #startTimer(): void {
    const { host, progressMs } = this.#backend;
    this.#cancelTimer = host.clock.wake(host.clock.now() + progressMs, () => {
      const notified = [...this.#open].filter(([, { request }]) => request.progressNotify);
      for (const [id, watch] of notified) {
        watch.endInterval();
        this.#wake(id);
      }
      if (notified.length > 0) this.#startTimer();
      else this.#cancelTimer = undefined;
    });
  }

  async sendAll(): Promise<void> {
    const { api, host } = this.#backend;
    /** While a progress request waits, all watches stop at this revision. Otherwise, they might never be at the same one. */
    let meeting: { readonly revision: number; readonly requests: number } | undefined;
    while (!this.#isClosed) {
      if (this.#idle.signal.aborted) this.#idle = new AbortController();
      const seen = api.changes.count;
      checkRunning(api.changes);
      if (this.#progressRequests > 0 && !meeting) {
        meeting = { revision: api.revision, requests: this.#progressRequests };
        for (const id of this.#open.keys()) this.#wake(id);
      }
      const revision = meeting?.revision ?? api.revision;
      let isBehind = false;
      for (const [id, watch] of this.#awake) {
        for (let sent = this.#send(id, watch, revision); sent; sent = this.#send(id, watch, revision))
          await sent;
        if (this.#open.get(id) !== watch) continue;
        isBehind ||= watch.revision < revision;
        if (!meeting && watch.revision >= api.revision && watch.sleep(() => this.#wake(id)))
          this.#awake.delete(id);
      }
      if (isBehind) await sleep(host.clock, 0);
      else if (meeting) {
        await this.#answerProgress(meeting.revision, meeting.requests);
        meeting = undefined;
      } else if (api.idle && this.#awake.size === 0 && seen === api.changes.count)
        await api.idle(this.#idle.signal);
      else await api.changes.next([this.#idle.signal], undefined, seen);
    }
  }

  /** Sends a watch's events up to a revision. If the client reads too slowly, stops and returns a promise. */
  #send(id: number, watch: Watch, revision: number): Promise<void> | undefined {
    if (this.#open.get(id) !== watch) return undefined;
    try {
      for (
        let read = 0;
        watch.hasEventsLeft || (watch.revision < revision && read < revisionsAtOnce);
        read++
      ) {
        const response = watch.next();
        const room = response && this.#respond(id, response, watch.revision);
        if (room) return room;
      }
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error;
      const compactRevision = this.#backend.api.oldestFollowed;
      return this.#cancel(id, { compactRevision, cancelReason: errors.compacted().message });
    }
    return watch.takeProgress(revision) ? this.#respond(id, {}, revision) : undefined;
  }

  /** As in etcd, there is no response if the stream has no watch, or if a watch starts at a revision that does not exist yet. */
  async #answerProgress(revision: number, requests: number): Promise<void> {
    const watches = [...this.#open.values()];
    const isAnswered = watches.length > 0 && watches.every((watch) => watch.isAt(revision));
    // A watch that was created during the wait may be at another revision. The next round includes it.
    if (
      !isAnswered &&
      watches.length > 0 &&
      watches.every(({ request }) => request.startRevision <= this.#backend.api.revision)
    )
      return;
    this.#progressRequests -= requests;
    // No watch may be added between the check and the responses, so only the last write is awaited.
    let room: Promise<void> | undefined;
    for (let i = 0; isAnswered && i < Math.min(requests, revisionsAtOnce); i++)
      room = this.#respond(streamWatchId, {}, revision);
    await room;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
    for (const watch of this.#open.values()) watch.endSleep();
    this.#open.clear();
    this.#awake.clear();
    this.#idle.abort(null);
  }
}

/** Ends the stream when the store has stopped, so that the client continues its watches at another member. */
function checkRunning(changes: { check(): void }): void {
  try {
    changes.check();
  } catch {
    throw errors.stopped();
  }
}
