import { Deadline, sleep } from "@coterie/node-kit";
import { OptionError, refuseUnknown } from "@coterie/options";
import type { Clock, Wait } from "@coterie/ports";
import { rethrowAfter } from "@coterie/service-kit/internal";
import { values } from "@coterie/state-machine";
import type { Command } from "../../core/commands.ts";
import { historyLimits } from "../../core/history/life.ts";
import type { Report } from "../../core/history/recorder.ts";
import type { QueuesLog } from "../../options.ts";
import type { ReportOptions } from "./types.ts";

/** How the reports of a process reach the group. */
export interface ReportRoute {
  readonly log: QueuesLog;
  readonly clock: Clock;
  readonly timeoutMs: number;
}

const codec = values<unknown>();
const retryMs = 100;

/** Sends the reports about one delivery, one after another. */
export class Reports {
  readonly #route: ReportRoute;
  readonly #delivery: Pick<Report, "session" | "id" | "attempt">;
  readonly #isLost: () => boolean;
  #chunks = 0;
  #open = 0;
  #hasDropped = false;
  /** Resolves when all reports so far have been answered, or have failed. */
  sent: Promise<unknown> = Promise.resolve();

  constructor(
    route: ReportRoute,
    delivery: Pick<Report, "session" | "id" | "attempt">,
    isLost: () => boolean,
  ) {
    this.#route = route;
    this.#delivery = delivery;
    this.#isLost = isLost;
  }

  get isBusy(): boolean {
    return this.#open > 0;
  }

  get areStored(): boolean {
    return !this.isBusy && !this.#hasDropped;
  }

  get hasChunks(): boolean {
    return this.#chunks > 0;
  }

  /** Throws `OptionError`, and an error if a value cannot be encoded. */
  add(
    options: ReportOptions,
    wait: Wait,
    progressBytesMax: number = historyLimits.progressBytesMax,
  ): Promise<boolean> {
    refuseUnknown("report", options, ["progress", "chunks"]);
    const { progress, chunks } = encoded(options, progressBytesMax);
    const report: Report = {
      type: "report",
      version: 7,
      ...this.#delivery,
      progress,
      from: this.#chunks,
      chunks,
    };
    // If this report fails, the next one shows the group that chunks are missing.
    this.#chunks += chunks.length;
    const deadline = new Deadline(this.#route.clock, wait, this.#route.timeoutMs);
    const stored = this.sent.then(() => this.#send(report, deadline));
    this.#open++;
    this.sent = stored
      .catch(() => false)
      .then((isStored) => {
        this.#hasDropped ||= !isStored;
        this.#open--;
      });
    return stored;
  }

  async #send(report: Report, deadline: Deadline): Promise<boolean> {
    const { log, clock } = this.#route;
    for (let unknown = 0; ; unknown++) {
      if (this.#isLost()) return false;
      try {
        const result = await log.propose(report as unknown as Command, deadline.left);
        return result.refused === undefined && result.values.length > 0;
      } catch (error) {
        // A report takes effect once, so it can be repeated after a change of the leader.
        const isUnknown = (error as Error | undefined)?.name === "OutcomeUnknownError";
        if (!isUnknown || deadline.left.timeoutMs === 0) rethrowAfter(unknown, error);
        await sleep(clock, retryMs, deadline.left.signal);
      }
    }
  }
}

function encoded(
  { progress, chunks = [] }: ReportOptions,
  progressBytesMax: number,
): Pick<Report, "progress" | "chunks"> {
  const { reportChunksMax } = historyLimits;
  if (!Array.isArray(chunks) || chunks.length > reportChunksMax)
    throw new OptionError(`chunks must be a list of at most ${reportChunksMax} values.`);
  const report = {
    progress: progress === undefined ? undefined : codec.encode(progress),
    chunks: chunks.map((chunk) => codec.encode(chunk)),
  };
  if (report.progress && report.progress.length > progressBytesMax)
    throw new OptionError(
      `progress has ${report.progress.length} bytes, and the limit is ${progressBytesMax}.`,
    );
  checkChunks(report.chunks);
  return report;
}

/** Throws `OptionError`. */
export function checkChunks(chunks: readonly Uint8Array[]): void {
  const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
  if (bytes > historyLimits.reportBytesMax)
    throw new OptionError(
      `The chunks have ${bytes} bytes, and one report takes ${historyLimits.reportBytesMax}. Report fewer at a time.`,
    );
}
