import { Events } from "@coterie/node-kit";
import type { Cancel, Wait } from "@coterie/ports";
import {
  AccessDeniedError,
  type ErrorClasses,
  keepPolling,
  type Link,
} from "@coterie/service-kit/internal/remote";
import type { ClusterEvents, ClusterHandle, ClusterStatus } from "../cluster.ts";
import { ClusterBackupError, ClusterMemberError, ClusterOptionError } from "../errors.ts";
import type { Operated, SentDecision, View } from "../gateway/operator-methods.ts";

export const clusterErrors: ErrorClasses = { ClusterBackupError, ClusterMemberError, ClusterOptionError };
const retryMs = 1_000;
const chunkMs = 120_000;

/** The node of a client that shares a folder, or has a thread. */
export interface LocalNode extends Pick<ClusterHandle, "upgrade"> {
  /** Defined while the node runs in this thread. */
  readonly handle: ClusterHandle | undefined;
  /** Says why this handle is a client, and how its program gets a node. */
  readonly advice: string;
  /** Whether the node has left its cluster. */
  isRemoved: boolean;
  /** Formats a node's metrics. A client with a URL does without their descriptions. */
  prometheus(
    metrics: Readonly<Record<string, number>>,
    groups: readonly string[],
    measurements: View["measurements"],
  ): string;
  /** Stops the node if this client has started it. */
  close(wait: Wait): Promise<void>;
}

/**
 * What a client knows about its node, because `status` and `metrics` answer at once. A client with a URL begins to watch its node
 * when the program first asks. A local client always watches, and thereby notices when it has to take over.
 */
export class NodeView {
  readonly #link: Link;
  readonly #local: LocalNode | undefined;
  readonly #events: Events<ClusterEvents> = new Events<ClusterEvents>({ decision: true, removed: true });
  #view: View | undefined;
  #denial: Error | undefined;
  #isWatching = false;
  #finishing: Promise<void> | undefined;
  #hasFinished = false;
  /** The work of a local client, which ends when its node leaves. */
  work: { finish(): Promise<void>; onRejoined(): void } | undefined;

  constructor(link: Link, local: LocalNode | undefined) {
    this.#link = link;
    this.#local = local;
  }

  /** The client's first call. */
  async start(wait: Wait): Promise<void> {
    try {
      await this.#refresh(wait);
    } catch (error) {
      if (!(error instanceof AccessDeniedError) || this.#link.stopped.aborted) throw error;
      this.#denial = error;
    }
    if (this.#local) this.#watch();
  }

  async #refresh(wait: Wait): Promise<void> {
    this.update((await this.#link.call<Operated<null>>("cluster.status", null, wait)).view);
  }

  /** Makes `status()` show a service that the client has opened. */
  async noteService(name: ClusterStatus["services"][number], wait: Wait): Promise<void> {
    if (this.#view?.status.services.includes(name) === false) await this.#refresh(wait);
  }

  update(view: View): void {
    if (this.#finishing && this.#view?.mustFinish && !view.mustFinish) this.work?.onRejoined();
    this.#view = view;
    if (view.mustFinish)
      this.#finishing ??= this.work?.finish().then(() => {
        this.#hasFinished = true;
      });
    // The event asks a process to stop, which a client with a URL need not do.
    if (!view.isRemoved || this.#local?.isRemoved !== false) return;
    this.#local.isRemoved = true;
    this.#events.emit("removed", undefined);
  }

  /** Throws `AccessDeniedError`. */
  status(): ClusterStatus {
    if (this.#view === undefined) throw this.#denial;
    this.#watch();
    return this.#view.status;
  }

  get metrics(): View["metrics"] {
    return this.#view?.metrics;
  }

  get measurements(): View["measurements"] {
    return this.#view?.measurements;
  }

  /** Throws `AccessDeniedError`. */
  on<Name extends keyof ClusterEvents>(name: Name, listener: (event: ClusterEvents[Name]) => void): Cancel {
    if (name === "decision") this.status();
    return this.#events.on(name, listener);
  }

  #watch(): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    void keepPolling(this.#link, {
      signal: this.#link.stopped,
      retryMs,
      poll: (options) =>
        this.#link.call<Operated<readonly SentDecision[]>>(
          "cluster.watch",
          this.#local ? !this.#hasFinished : null,
          options,
        ),
      take: ({ value, view }) => {
        this.update(view);
        for (const { error, ...decision } of value)
          this.#events.emit("decision", {
            ...decision,
            ...(error !== undefined && { error: new Error(error) }),
          });
      },
    });
  }
}

/** Reads a backup from the client's node. `number` counts the client's backups. `timeoutMs` limits the time until it begins. */
export async function* remoteBackup(
  link: Link,
  number: number,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): AsyncIterable<Uint8Array> {
  const request = { number, timeoutMs: Math.min(Math.ceil(timeoutMs), Number.MAX_SAFE_INTEGER) };
  try {
    for (let isFirst = true; ; isFirst = false) {
      const options = {
        signal,
        timeoutMs: isFirst ? timeoutMs : chunkMs,
        isPinned: true,
        errors: clusterErrors,
      };
      const chunk = await link.call<Uint8Array | null>("cluster.backup", { ...request, isFirst }, options);
      if (chunk === null) return;
      yield chunk;
    }
  } finally {
    link.call("cluster.endBackup", request.number, { isBackground: true }).catch(() => {});
  }
}
