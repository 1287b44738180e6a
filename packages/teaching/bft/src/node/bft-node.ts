import {
  LogNode,
  type Opened,
  type ProposeOptions,
  type ReadOptions,
  type Session,
} from "@coterie/log-engine";
import { describeMember } from "@coterie/log-engine/internal";
import { Events } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { BftCore } from "../core/bft-core.ts";
import type { BftEffect } from "../core/votes/evidence.ts";
import { TimeoutError } from "../errors.ts";
import type { Message } from "../gen/bft.ts";
import type { Bft, BftEvents, BftStatus } from "./bft.ts";

const eventNames: Readonly<Record<keyof BftEvents, true>> = {
  failed: true,
  diverged: true,
  snapshot: true,
  restored: true,
  applied: true,
  evidence: true,
};

/** Runs the core as the node of a replicated log. */
export class BftNode<Command, Result, Query, Answer>
  extends LogNode<Message, BftEffect, Command, Result, Query, Answer>
  implements Bft<Command, Result, Query, Answer>
{
  readonly #core: BftCore;
  readonly #events: Events<BftEvents>;
  readonly #stopMeasuring: (() => void) | undefined;

  constructor(opened: Opened<Message, Command, Result, Query, Answer>, core: BftCore) {
    const events = new Events<BftEvents>(eventNames);
    super(opened, { core, events, perform: ({ evidence }) => events.emit("evidence", evidence) });
    this.#core = core;
    this.#events = events;
    const {
      host,
      options: { group },
    } = opened;
    const description = describeMember(this, {
      protocol: "bft",
      group,
      members: () => core.inspection.validators.map(({ id }) => id),
    });
    this.#stopMeasuring = host.measure(`bft_${group}`, () => this.metrics(), {
      ...description,
      gauges: {
        ...description.gauges,
        height: "The height that this node is deciding.",
        round: "The round at that height.",
      },
    });
  }

  override propose(command: Command, options?: ProposeOptions): Promise<Result> {
    return super.propose(command, options).catch(this.#explain);
  }

  override openSession(options?: ProposeOptions): Promise<Session<Command, Result>> {
    return super.openSession(options).catch(this.#explain);
  }

  override read(query: Query, options?: ReadOptions): Promise<Answer> {
    return super.read(query, options).catch(this.#explain);
  }

  override barrier(wait?: Wait): Promise<void> {
    return super.barrier(wait).catch(this.#explain);
  }

  /** A call is not refused at once, because this member may be about to be elected. */
  readonly #explain = (error: unknown): never => {
    const { id, validators } = this.status();
    const text = ` This member, ${id}, is not a validator. Until it is elected, send commands and linearizable reads through a validator.`;
    if (
      error instanceof TimeoutError &&
      !validators.some((one) => one.id === id) &&
      !error.message.endsWith(text)
    )
      error.message += text;
    throw error;
  };

  override status(): BftStatus {
    const { height, round, validators } = this.#core.inspection;
    return { ...super.status(), height, round, validators };
  }

  override metrics(): Readonly<Record<string, number>> {
    const { height, round } = this.#core.inspection;
    return { ...super.metrics(), height, round };
  }

  on<Name extends keyof BftEvents>(name: Name, listener: (event: BftEvents[Name]) => void): () => void {
    const off = this.#events.on(name, listener);
    if (name === "failed" && this.failure !== null) this.#events.emit("failed", { error: this.failure });
    return off;
  }

  /** Internal state for invariant checks and drawings. */
  inspect(): BftCore["inspection"] {
    return this.#core.inspection;
  }

  /** The votes of the current and the previous height. */
  get votes(): BftCore["votes"] {
    return this.#core.votes;
  }

  override close(leave?: () => Promise<void>): Promise<void> {
    this.#stopMeasuring?.();
    return super.close(leave);
  }
}
