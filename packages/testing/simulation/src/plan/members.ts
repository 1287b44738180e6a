import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { WorldOptionsError } from "../errors.ts";
import type { MemberChanges } from "../suite.ts";
import { happens, pick } from "../time/chance.ts";
import type { World } from "../world/world.ts";
import type { MemberChange } from "./plan.ts";

const membersMin = 2;
const changesMax = 4;
const retryMs = 200;

/** The nodes that begin as members. Throws `WorldOptionsError`. */
export function firstMembers<Node>(members: MemberChanges<Node>, nodes: readonly NodeId[]): NodeId[] {
  const { first = 3, add, remove } = members;
  if (typeof add !== "function" || typeof remove !== "function")
    throw new WorldOptionsError("members needs the functions add and remove.");
  if (!Number.isInteger(first) || first < 1 || first >= nodes.length)
    throw new WorldOptionsError(
      `members.first is ${first}. It must be at least 1, and less than nodes (${nodes.length}), so that a node can be added.`,
    );
  return nodes.slice(0, first);
}

/** A removed node is never added again. */
export function drawMemberChanges(
  first: readonly NodeId[],
  nodes: readonly NodeId[],
  durationMs: number,
  random: Random,
): MemberChange[] {
  const [members, spares] = [new Set(first), nodes.slice(first.length)];
  const times = Array.from(
    { length: random.between(1, changesMax) },
    () => random.float() * durationMs * 0.95,
  );
  const changes: MemberChange[] = [];
  for (const atMs of times.map(Math.round).sort((a, b) => a - b)) {
    const mayRemove = members.size > membersMin;
    const spare = mayRemove && happens(random, 0.5) ? undefined : spares.shift();
    if (spare === undefined && !mayRemove) break;
    const node = spare ?? pick(random, [...members]);
    members[spare ? "add" : "delete"](node);
    changes.push({ do: spare ? "add" : "remove", atMs, node });
  }
  return changes;
}

/** Makes the membership changes of a plan one at a time, and repeats each until it succeeds. */
export class Members<Node> {
  readonly first: readonly NodeId[];
  /** The nodes whose programs run: the members, and a node that is being added. */
  readonly ids: Set<NodeId>;
  readonly #changes: MemberChanges<Node>;
  readonly #timeoutMs: number;
  readonly #count: (kind: string) => void;
  /** The first one is in progress. */
  readonly #queue: MemberChange[] = [];
  #lastError: string | undefined;

  constructor(
    changes: MemberChanges<Node>,
    nodes: readonly NodeId[],
    timeoutMs: number,
    count: (kind: string) => void,
  ) {
    this.first = firstMembers(changes, nodes);
    this.ids = new Set(this.first);
    this.#changes = changes;
    this.#timeoutMs = timeoutMs;
    this.#count = count;
  }

  /** Describes the change in progress, if there is one. */
  get unfinished(): string | undefined {
    const [step] = this.#queue;
    return (
      step &&
      `members.${step.do} of ${step.node} has not succeeded: ${this.#lastError ?? "it is still waiting"}`
    );
  }

  /** The node that takes the calls which the plan has for this one. */
  standIn(id: NodeId, client: number): NodeId {
    return this.ids.has(id) ? id : [...this.ids][client % this.ids.size]!;
  }

  plan(world: World<Node>, step: MemberChange, salt: number): void {
    world.at(step.atMs, () => this.#queue.push(step) === 1 && this.#begin(world), salt);
  }

  #begin(world: World<Node>): void {
    const [step] = this.#queue;
    if (step === undefined) return;
    // A plan that was shrunk may lack the changes that this one relies on.
    if (step.do === "remove" && (!this.ids.has(step.node) || this.ids.size <= membersMin))
      return this.#end(world);
    if (step.do === "add") {
      this.ids.add(step.node);
      world.crash(step.node, "process");
      world.start(step.node);
    }
    this.#attempt(world, step, 0);
  }

  #attempt(world: World<Node>, step: MemberChange, turn: number): void {
    const others = [...this.ids].filter((id) => id !== step.node);
    const id = others[turn % others.length]!;
    let isOpen = true;
    const settle = (succeeded: boolean): void => {
      if (!isOpen) return;
      isOpen = false;
      world.at(world.now + (succeeded ? 0 : retryMs), () =>
        succeeded ? this.#succeed(world, step) : this.#attempt(world, step, turn + 1),
      );
    };
    if (world.node(id) === undefined) return settle(false);
    world.on(id, async (node) => {
      try {
        await this.#changes[step.do](node, step.node, { timeoutMs: this.#timeoutMs });
        settle(world.node(id) === node);
      } catch (error) {
        this.#lastError = String(error);
        settle(false);
      }
    });
    world.at(world.now + this.#timeoutMs + retryMs, () => settle(false));
  }

  #succeed(world: World<Node>, { do: kind, node }: MemberChange): void {
    this.#count(kind);
    world.trace?.add({ what: "note", node, text: `${node} was ${kind === "add" ? "added" : "removed"}` });
    if (kind === "remove") {
      this.ids.delete(node);
      world.crash(node, "process");
    }
    this.#end(world);
  }

  #end(world: World<Node>): void {
    this.#lastError = undefined;
    this.#queue.shift();
    this.#begin(world);
  }
}
