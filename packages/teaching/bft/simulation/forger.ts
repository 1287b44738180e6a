import type { NodeId, Random } from "@coterie/host";
import { textOfBlock } from "../src/core/signatures.ts";
import { type Batch, type Block, type Message, type Vote, VoteKind } from "../src/gen/bft.ts";
import type { ByzantineSignatures } from "./fake-signatures.ts";

type Body = NonNullable<Message["body"]>;

/** Makes messages in the names of other members. It has only its own key, so honest members must reject all of them. */
export class Forger {
  readonly #id: NodeId;
  readonly #signatures: ByzantineSignatures;
  readonly #random: Random;
  readonly #names: Set<NodeId>;
  /** The latest message of each kind that the member has sent or received. */
  readonly #latest: Map<Body["$case"], Body> = new Map();

  constructor(id: NodeId, signatures: ByzantineSignatures, random: Random) {
    this.#id = id;
    this.#signatures = signatures;
    this.#random = random;
    this.#names = new Set([id]);
  }

  note(peer: NodeId, body: Body | undefined): void {
    this.#names.add(peer);
    if (body && body.$case !== "status" && body.$case !== "decisions") this.#latest.set(body.$case, body);
  }

  /** Returns a forgery that resembles a recent message. */
  forge(): Body | undefined {
    if (this.#latest.size === 0) return undefined;
    const body = [...this.#latest.values()][this.#random.between(0, this.#latest.size - 1)]!;
    if (body.$case === "batch") return { $case: "batch", value: forgeBatch(body.value) };
    if (body.$case === "votes") {
      const [vote] = body.value.votes;
      if (vote === undefined) return undefined;
      const block = this.#random.between(0, 1) === 0 ? "" : vote.block;
      return { $case: "votes", value: { votes: this.#quorum({ ...vote, block }) } };
    }
    if (body.$case !== "proposal" || !body.value.block || !body.value.vote) return undefined;
    return this.#forgeBlock({ ...body.value.block, batches: [] }, body.value.vote);
  }

  /** Claims that a quorum has decided or prevoted a block that no member has proposed. */
  #forgeBlock(original: Block, proposed: Vote): Body {
    const block = { ...original, time: original.time + 7 };
    const hash = this.#signatures.hash(Buffer.from(textOfBlock(block, [])));
    const vote = { ...proposed, block: hash, since: undefined };
    if (this.#random.between(0, 1) === 0) {
      const commit = this.#quorum({ ...vote, kind: VoteKind.PRECOMMIT });
      return { $case: "decisions", value: { decisions: [{ block, commit }], height: block.height } };
    }
    const proof = this.#quorum({ ...vote, kind: VoteKind.PREVOTE });
    const next = this.#signatures.resign({
      ...vote,
      validator: this.#id,
      round: vote.round + 1,
      since: vote.round,
    });
    return { $case: "proposal", value: { block, vote: next, proof, references: [] } };
  }

  /** Returns the vote once in the name of each member, or the member's own valid vote as many times. */
  #quorum(vote: Vote): Vote[] {
    const repeats = this.#random.between(1, 3) === 1;
    return [...this.#names].map((name) =>
      this.#signatures.resign({ ...vote, validator: repeats ? this.#id : name }),
    );
  }
}

/** Returns the member's next batch, with values that no client has written and the signature of this batch. */
function forgeBatch(batch: Batch): Batch {
  const commands = batch.commands.map(({ id, data }) => {
    const text = Buffer.from(data).toString("latin1");
    return { id, data: Buffer.from(text.replace('"value":', '"value":9999'), "latin1") };
  });
  return { ...batch, sequence: batch.sequence + 1, commands };
}
