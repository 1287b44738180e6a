import type { LateAnswers } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Contact, KademliaMessage } from "../../gen/dht.ts";
import { type Identifier, identifierBits, identifierOf, xor } from "../identifiers.ts";
import { type Patience, Requests } from "../requests.ts";
import type { TableEffect } from "../table-core.ts";
import { strangersMax } from "./peers.ts";
import { nearestFirst, RoutingTable } from "./routing-table.ts";
import { Search } from "./search.ts";

export type Kind = NonNullable<KademliaMessage["kind"]>;
export type Question = Extract<Kind, { $case: "search" | "store" }>;
export type Answer = Extract<Kind, { $case: "nearby" | "stored" }>;

export interface RouterOptions {
  /** Kademlia's k: size of a bucket, and how many of the nearest nodes must reply to a lookup. */
  readonly contacts: number;
  /** Alpha: maximum number of concurrent requests. */
  readonly parallel: number;
  readonly paths: number;
  readonly requestTimeoutMs: number;
  /** Request numbers start after this one: see `Requests`. */
  readonly after: number;
  readonly lateAnswers?: LateAnswers;
}

export interface RouterParts {
  readonly self: Contact;
  readonly send: (to: NodeId, number: number, question: Question) => void;
  readonly tell: (effect: TableEffect) => void;
  /** Called when a node does not reply. It may return without its values. */
  readonly silent: (node: NodeId) => void;
  /** Whether a node has said that it hands over its values. */
  readonly isLeaving: (node: NodeId) => boolean;
}

/** Late replies count, because a disk may take seconds. Other nodes are asked in the meantime. */
const patience: Patience = { attempts: 2, waits: 1, late: 20 };

/** A node that did not reply for this long is removed. */
export const goneMs = 600_000;

/** For this long, a silent node is more likely cut off or restarting than gone. */
const missedMs = 30_000;

interface Silence {
  readonly contact: Contact;
  readonly since: number;
  readonly hasLeft: boolean;
}

/** A node's contacts, and its lookups of other nodes by XOR distance. */
export class Router {
  readonly #options: RouterOptions;
  readonly #parts: RouterParts;
  readonly table: RoutingTable;
  readonly #requests: Requests<Question, Answer>;
  /** Addresses that were passed to the transport. A forgotten one is passed again when it is needed. */
  readonly #addresses: Map<NodeId, string> = new Map();
  readonly #silent: Map<NodeId, Silence> = new Map();
  /** When a node last fell silent. */
  silentAt: number | undefined;
  #retryAt = Number.NEGATIVE_INFINITY;
  /** The time of the current input. */
  now = 0;

  constructor(options: RouterOptions, parts: RouterParts) {
    this.#options = options;
    this.#parts = parts;
    this.table = new RoutingTable(parts.self.id, options.contacts);
    this.#requests = new Requests({
      timeoutMs: options.requestTimeoutMs,
      attempts: 2,
      after: options.after,
      lateAnswers: options.lateAnswers,
      send: parts.send,
    });
  }

  get deadline(): number {
    return this.#requests.deadline;
  }

  advance(): void {
    this.#requests.advance(this.now);
  }

  answered(from: NodeId, number: number, answer: Answer): void {
    this.#requests.answered(from, number, answer, this.now);
  }

  /** The known nodes nearest to an identifier, including this one, that meet a condition. */
  nearest(id: Identifier, count: number, willDo?: (contact: Contact) => boolean): readonly Contact[] {
    return nearestFirst([this.#parts.self, ...this.table.nearest(id, count, willDo)], id).slice(0, count);
  }

  /** The nodes that are nearer than all that have replied to a search, and that have only just fallen silent or returned. */
  missedBy({ id, nearest }: Search, count: number): readonly Contact[] {
    const reached = Math.min(...[this.#parts.self, ...nearest].map((contact) => xor(contact.id, id)));
    return [...this.missed, ...this.table.nearest(id, count)].filter(
      (contact) => xor(contact.id, id) < reached,
    );
  }

  /** The nodes that have only just fallen silent, and have not said that they leave. */
  get missed(): readonly Contact[] {
    return [...this.#silent.values()].flatMap(({ contact, since, hasLeft }) =>
      hasLeft || this.now - since >= missedMs ? [] : contact,
    );
  }

  /** Asks these nodes again, so that a waiting caller notices the end of a short cut before the next round. */
  retryMissed(): void {
    const { contacts, requestTimeoutMs } = this.#options;
    if (this.now < this.#retryAt) return;
    this.#retryAt = this.now + 2 * requestTimeoutMs;
    for (const contact of this.missed.slice(-contacts)) this.#ping(contact);
  }

  #ping(contact: Contact): void {
    this.ask(contact, { $case: "search", value: { id: this.#parts.self.id, key: "" } }, () => {});
  }

  /** Adds a node that has sent a message. */
  add(contact: Contact): void {
    const { self } = this.#parts;
    if (contact.node === self.node) return;
    this.#silent.delete(contact.node);
    this.#connect(contact);
    const oldest = this.table.heard(contact);
    if (oldest) this.#ping(oldest);
  }

  /** Asks one silent node in each round, so that the two sides of a partition find each other again. */
  retry(round: number): void {
    const silent = [...this.#silent.values()];
    const contact = silent[round % silent.length]?.contact;
    if (contact) this.#ping(contact);
  }

  /** Removes nodes that have been silent for too long. */
  removeSilent(): void {
    for (const [node, { since }] of this.#silent) {
      if (this.now - since < goneMs) continue;
      this.#silent.delete(node);
      this.#addresses.delete(node);
      this.#parts.tell({ type: "disconnect", node });
    }
  }

  /** Sends a request. A reply to `store` may still arrive after `settle` was called without a reply: disks are slow. */
  ask(contact: Contact, question: Question, settle: (answer: Answer | undefined) => void): void {
    // The routing table has the address that the node itself has reported. Other nodes may list an older one.
    const known = this.table.get(contact);
    this.#connect(known ?? contact);
    const waitsForDisk = question.$case === "store";
    const heard = (answer: Answer | undefined, now: number): void => {
      this.now = now;
      // A node that has sent a message in the meantime may have restarted or moved, but it is not silent.
      const isSilent = answer === undefined && !waitsForDisk && (this.table.get(contact) ?? known) === known;
      if (isSilent) this.#isSilent(known ?? contact);
      settle(answer);
    };
    this.#requests.ask(contact.node, question, this.now, heard, waitsForDisk ? patience : undefined);
  }

  /** Calls `done` when `width` of the nearest nodes have replied, or no other node is left. */
  search(id: Identifier, width: number, key: string, done: (search: Search) => void): void {
    const { parallel, paths } = this.#options;
    const { node: self } = this.#parts.self;
    const from = this.table.nearest(id, Math.max(width, paths));
    const search = new Search({ self, id, width, parallel, paths, from });
    let isDone = false;
    const step = (): void => {
      for (const contact of search.next())
        this.ask(contact, { $case: "search", value: { id, key } }, (answer) => {
          if (answer?.$case === "nearby") {
            for (const one of answer.value.contacts) if (!this.#addresses.has(one.node)) this.#connect(one);
            search.answered(contact, answer.value);
          } else search.silent(contact);
          step();
        });
      if (isDone || !search.isOver) return;
      isDone = true;
      done(search);
    };
    step();
  }

  /** An identifier at a different distance in each round, so that lookups cover the whole table. The lower bits are random. */
  placeFor(round: number): Identifier {
    const { id, node } = this.#parts.self;
    const bit = identifierBits - 1 - (round % 12);
    const below = identifierOf(`${node} ${round}`) % 2 ** bit;
    return xor(id, 2 ** bit + below);
  }

  #connect({ node, address, id }: Contact): void {
    if (node === this.#parts.self.node || this.#addresses.get(node) === address) return;
    if (this.#addresses.size >= this.table.size + strangersMax) this.#forgetStrangers();
    this.#addresses.set(node, address);
    this.#parts.tell({ type: "connect", contact: { id, node, address } });
  }

  /** The transport keeps these nodes, because other protocols on this host may need them. */
  #forgetStrangers(): void {
    const contacts = new Set(this.table.contacts.map(({ node }) => node));
    for (const node of this.#addresses.keys()) if (!contacts.has(node)) this.#addresses.delete(node);
  }

  #isSilent(contact: Contact): void {
    const first = this.#silent.get(contact.node) ?? {
      since: this.now,
      hasLeft: this.#parts.isLeaving(contact.node),
    };
    if (!this.#silent.has(contact.node)) this.silentAt = this.now;
    this.#silent.set(contact.node, { ...first, contact });
    this.table.silent(contact);
    this.#parts.silent(contact.node);
  }
}
