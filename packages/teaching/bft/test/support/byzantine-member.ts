import { FakeSignatures } from "../../simulation/fake-signatures.ts";
import { digestOf, textOfBatch, textOfBlock, textOfVote } from "../../src/core/signatures.ts";
import type { Batch, BatchReference, Block, Message, Vote, VoteKind } from "../../src/gen/bft.ts";
import type { Network } from "./network.ts";

type Body = NonNullable<Message["body"]>;

/** A member that sends what the test determines, with valid signatures. */
export class ByzantineMember {
  readonly id: string;
  readonly #network: Network;
  readonly #signatures: FakeSignatures;

  constructor(network: Network, id: string) {
    this.id = id;
    this.#network = network;
    this.#signatures = new FakeSignatures(id);
    network.members.delete(id);
  }

  sign(kind: VoteKind, round: number, block: string, over: Partial<Vote> = {}): Vote {
    const vote = { kind, height: 1, round, block, since: undefined, validator: this.id, ...over };
    return { ...vote, signature: this.#signatures.sign(textOfVote("network", vote)) };
  }

  vote(to: string, kind: VoteKind, round: number, block: string, over: Partial<Vote> = {}): void {
    this.send(to, { $case: "votes", value: { votes: [this.sign(kind, round, block, over)] } });
  }

  /** Returns the hash of an empty block. */
  hashOf(time: number): string {
    return this.#signatures.hash(Buffer.from(textOfBlock(blockOf(time), [])));
  }

  /** Proposes an empty block and returns its hash. `shown`: the round and votes of a quorum for it. */
  propose(to: string, round: number, time: number, shown: { since?: number; proof?: Vote[] } = {}): string {
    const { since, proof = [] } = shown;
    const hash = this.hashOf(time);
    const vote = this.sign(0, round, hash, { since });
    this.send(to, { $case: "proposal", value: { block: blockOf(time), vote, proof, references: [] } });
    return hash;
  }

  batch(sequence: number, data: readonly Uint8Array[], firstId: number = sequence * 100): Batch {
    const commands = data.map((bytes, i) => ({ id: firstId + i, data: bytes }));
    const batch = { origin: this.id, sequence, commands, signature: new Uint8Array() };
    const text = textOfBatch("network", batch, digestOf(this.#signatures, commands));
    return { ...batch, signature: this.#signatures.sign(text) };
  }

  /** Proposes a block in round 0, with batches or references to them. Returns its hash. */
  offer(to: string, block: Block, references: BatchReference[] = [], over: Partial<Vote> = {}): string {
    const names = block.batches.map(({ origin, sequence, commands }) => ({
      origin,
      sequence,
      digest: digestOf(this.#signatures, commands),
    }));
    const hash = this.#signatures.hash(Buffer.from(textOfBlock(block, [...names, ...references])));
    this.send(to, {
      $case: "proposal",
      value: { block, vote: this.sign(0, 0, hash, over), proof: [], references },
    });
    return hash;
  }

  send(to: string, body: Body): void {
    this.#network.deliver({ from: this.id, to, message: { body } });
  }

  /** Replies to the status request of a member that has just started. */
  answerStatus(to: string, incarnation = 1): void {
    this.send(to, {
      $case: "status",
      value: { height: 1, round: 0, previous: "network", seen: [], requestId: 0, replyTo: incarnation },
    });
  }
}

function blockOf(time: number): Block {
  return { height: 1, previous: "network", time, batches: [], validators: [] };
}
