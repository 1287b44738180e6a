import type { Frame } from "../gen/mpi.ts";
import type { PeerLink } from "./peer-link.ts";

/** One communicator on a host. Successive communicators with the same name share a channel. */
export interface Run {
  /** Differs from the ids of the host's other runs. */
  readonly id: number;
  /** A hash of `nodes`. */
  readonly nodes: number;
}

const empty = { number: 0, arrived: 0, taken: 0, kind: undefined } as const;

/**
 * Pairs this run with one run of a peer, and keeps the frames of all other runs from their link. A run is paired with the first
 * run that addresses it by its id, which a late frame of an earlier run cannot do. The link is busy until the peer is paired too,
 * so a process cannot begin its next run while the peer would still take it for this one.
 */
export class Pairing {
  readonly #run: Run;
  readonly #link: PeerLink;
  readonly #onDifferent: () => void;
  #partner: number | undefined;
  #answers: Frame[] = [];

  /** `onDifferent` is called if the partner has another list of nodes. */
  constructor(run: Run, link: PeerLink, onDifferent: () => void) {
    this.#run = run;
    this.#link = link;
    this.#onDifferent = onDifferent;
    link.push({ $case: "paired", value: true }, 0);
  }

  get isPaired(): boolean {
    return this.#partner !== undefined;
  }

  /** Returns whether the frame is for the link. */
  admit({ run, receiver, nodes, kind }: Frame): boolean {
    if (run === undefined) return false;
    const isFarewell = kind?.$case === "farewell";
    if (receiver === undefined) {
      if (this.#partner === undefined) this.#answers.push(this.#greeting(run));
    } else if (receiver !== this.#run.id) {
      // A host has one run at a time, so the addressed run has ended. Its own farewell may have been lost.
      if (!isFarewell)
        this.#answers.push({
          ...empty,
          run: receiver,
          receiver: run,
          kind: { $case: "farewell", value: true },
        });
    } else if (this.#partner === undefined && !isFarewell) this.#pair(run, nodes);
    return receiver === this.#run.id && run === this.#partner;
  }

  #pair(run: number, nodes: number | undefined): void {
    this.#partner = run;
    if (nodes === this.#run.nodes) return this.#link.repeatNow();
    this.#link.close();
    this.#answers.push(this.#greeting(run));
    this.#onDifferent();
  }

  #greeting(receiver: number | undefined): Frame {
    return { ...empty, run: this.#run.id, receiver, nodes: this.#run.nodes };
  }

  /** Addresses the link's frames. Until there is a partner, a greeting takes their place. */
  address(frames: readonly Frame[]): readonly Frame[] {
    const addressed = this.#answers;
    this.#answers = [];
    const { id: run, nodes } = this.#run;
    if (this.#partner !== undefined)
      for (const frame of frames) addressed.push({ ...frame, run, receiver: this.#partner, nodes });
    else if (frames.length > 0) addressed.push(this.#greeting(undefined));
    return addressed;
  }
}
