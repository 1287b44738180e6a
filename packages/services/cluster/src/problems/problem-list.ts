import { Deadline, errorText } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";
import { type ListedProblem, statusProblems } from "@coterie/service-kit/internal/node";
import type { ClusterStatus } from "../cluster.ts";

/** The problems of one service. Readers show any `kind`, so a new kind needs no change elsewhere. */
export interface ProblemSource {
  /** What the source checks, in the plural. */
  readonly name: string;
  /** Reads only this node's copy of the data, and opens no service. */
  read(deadline: Deadline): Promise<readonly ListedProblem[]>;
  /** For a source whose data another part already reads in the background. */
  latest?(): readonly ListedProblem[];
}

const readMs = 4_000;
/** Without a leader, a service that has not caught up would never answer. */
const leaderlessMs = 1_000;
/** Reading in the background pauses for a hundred times as long as it has taken, up to this limit. */
const pauseMsMax = 120_000;

/** Major problems come first. `more` adds no second entry of one kind about one node. */
export function joined(known: readonly ListedProblem[], more: readonly ListedProblem[]): ListedProblem[] {
  const isNew = ({ about, kind, name }: ListedProblem): boolean =>
    about !== "node" || !known.some((one) => one.kind === kind && one.name === name);
  return [...known, ...more.filter(isNew)].sort(
    (a, b) => Number(a.isMinor ?? false) - Number(b.isMinor ?? false),
  );
}

/** Everything that needs attention, as this node sees it. Readiness does not depend on this list. */
export class ProblemList {
  readonly #clock: Clock;
  readonly #status: () => ClusterStatus;
  readonly #sources: readonly ProblemSource[];
  readonly #found: Map<ProblemSource, readonly ListedProblem[]> = new Map();
  #hasJoined = false;
  #refreshAt = 0;

  constructor(clock: Clock, status: () => ClusterStatus, sources: readonly ProblemSource[]) {
    this.#clock = clock;
    this.#status = status;
    this.#sources = sources;
  }

  /** Must be called when the node has joined its cluster. */
  start(): void {
    this.#hasJoined = true;
  }

  /** The list with the last findings of the sources. */
  latest(): ListedProblem[] {
    const status = this.#status();
    const found = this.#sources.flatMap((source) => source.latest?.() ?? this.#found.get(source) ?? []);
    // Stuck work is one of the sources.
    const own = statusProblems({ ...status, problems: [] }, this.#clock.wall());
    const text = `${status.id} has not caught up since its start, so it cannot check jobs, runs or the backup.`;
    if (!this.#hasJoined) own.push({ kind: "unknown", about: "node", name: status.id, text });
    return joined(own, found);
  }

  /** The last findings about this node itself, which the other nodes cannot see. */
  aboutNode(): ListedProblem[] {
    return [...this.#found.values()].flat().filter(({ about }) => about === "node");
  }

  /** Asks all sources. One that does not answer in time becomes a problem itself. Throws the signal's reason. */
  async read({ signal, timeoutMs = readMs }: Wait = {}): Promise<ListedProblem[]> {
    const isLed = Object.values(this.#status().groups).every(({ leader }) => leader !== null);
    // The answer must reach the caller within its time.
    const wait = { signal, timeoutMs: Math.min(0.8 * timeoutMs, isLed ? readMs : leaderlessMs) };
    const failures = await this.#ask(this.#sources, wait);
    signal?.throwIfAborted();
    return [...this.latest(), ...failures];
  }

  /** Keeps `latest` up to date. Never rejects. */
  async refresh(): Promise<void> {
    const began = this.#clock.now();
    if (began < this.#refreshAt) return;
    await this.#ask(
      this.#sources.filter(({ latest }) => !latest),
      {},
    );
    this.#refreshAt = began + Math.min(pauseMsMax, 100 * (this.#clock.now() - began));
  }

  /** Returns a problem for each source that has failed. Its earlier findings stay. */
  async #ask(sources: readonly ProblemSource[], wait: Wait): Promise<ListedProblem[]> {
    if (!this.#hasJoined) return [];
    const deadline = new Deadline(this.#clock, wait, readMs);
    const asking = sources.map(async (source): Promise<ListedProblem[]> => {
      try {
        this.#found.set(source, await source.read(deadline));
        return [];
      } catch (error) {
        return [
          {
            kind: "unknown",
            about: "cluster",
            text: `The ${source.name} could not be checked. ${errorText(error)}`,
          },
        ];
      }
    });
    return (await Promise.all(asking)).flat();
  }
}
