// A move lists an item's id at another place. After concurrent changes, an id can thus have several places, or a place although
// its item was removed. Readers see each id at its first place, and only while its presence mark is set.
//
// No replica removes such hidden places on its own: with concurrent moves, they could remove all places of an item together.

import { firstIndex, getOrCreate } from "../../collections.ts";
import { hunksBetween } from "../../diff/hunks.ts";
import type { List } from "../../list/list.ts";
import { joined } from "../../list/values.ts";
import { type Step, Steps } from "../../sequence/events/changes.ts";
import { REMOVE_FORWARD } from "../../sequence/log.ts";
import type { EngineReplica } from "../../sequence/replicated.ts";
import type { Sequence } from "../../sequence/sequence.ts";
import { placeOf } from "../../sequence/undo/tombstones.ts";
import { watcherOf, watchKeys } from "../contents/key-counts.ts";
import { hasKey } from "../contents/reading.ts";
import type { SequencePart } from "../contents/sequences.ts";
import type { Entry } from "../entries/entry.ts";
import type { Events } from "../events.ts";

/** An element of the order. */
interface Place {
  readonly id: string;
  readonly replica: number;
  readonly seq: number;
  isShown: boolean;
}

const orders = /* @__PURE__ */ new WeakMap<Entry, ShownOrder>();

/** The current order of a `listOf`. Only the first call visits all items. `part` replaces the list's own order. */
export function shownOrder(list: Entry, events: Events, part?: SequencePart): ShownOrder {
  const entry = list.current();
  const order = getOrCreate(orders, entry, () => new ShownOrder(entry, events));
  order.refresh(part ?? (entry.field(entry.shape.numberOf("order")!).part as SequencePart | undefined));
  return order;
}

/** The steps from one list of ids to another. */
export function stepsBetween(before: readonly string[], after: readonly string[]): Step<string[]>[] {
  return hunksBetween(before, after).map(([from, to, start, end]) => ({
    index: start,
    removed: to - from,
    inserted: after.slice(start, end),
  }));
}

export class ShownOrder {
  /** The changes that the next event reports. */
  readonly steps: Steps<string[]> = new Steps<string[]>([], joined);
  readonly #items: Entry;
  readonly #events: Events;
  #part: SequencePart | undefined;
  #shown: Place[] = [];
  /** The places that are not removed, by id, and by replica and sequence number. */
  readonly #places = new Map<string, Place[]>();
  #elements: Map<number, Place>[] = [];
  /** For each replica, the first operation that was not examined yet. */
  #nexts: number[] = [];
  #operations = 0;
  /** The ids to examine again; undefined if these are so many that visiting all is faster. */
  #changed: Set<string> | undefined;

  constructor(list: Entry, events: Events) {
    this.#items = list.field(list.shape.numberOf("items")!);
    this.#events = events;
  }

  get length(): number {
    return this.#shown.length;
  }

  idAt(index: number): string | undefined {
    return Number.isInteger(index) ? this.#shown[index]?.id : undefined;
  }

  /** The index of an id; -1 if it is not shown. */
  indexOf(id: string): number {
    const place = this.#places.get(id)?.find(({ isShown }) => isShown);
    return place ? this.#shown.indexOf(place, this.#shownBefore(place)) : -1;
  }

  /** The index in the stored order at which a place comes right after `index` shown ones. */
  storedIndex(index: number): number {
    return index === 0 ? 0 : this.#stored(this.#shown[index - 1]!) + 1;
  }

  /** The indexes of all places of an id in the stored order. */
  storedIndexesOf(id: string): number[] {
    return this.#places.get(id)?.map((place) => this.#stored(place)) ?? [];
  }

  note(id: string): void {
    if (this.#changed && this.#changed.add(id).size > 32 + this.length / 32) this.#changed = undefined;
  }

  refresh(part: SequencePart | undefined): void {
    if (part !== this.#part || watcherOf(this.#items) !== this) this.#changed = undefined;
    else if (part?.emptied === undefined) this.#readLog();
    this.#part = part;
    if (this.#changed === undefined) this.#rebuild();
    else if (this.#changed.size > 0) this.#update(this.#changed);
    if (!this.#events.hasListeners) this.steps.take();
  }

  get #list(): List<string> {
    return this.#part!.sequence as List<string>;
  }

  get #sequence(): Sequence {
    return (this.#list as unknown as EngineReplica<string[]>).internals().engine.sequence;
  }

  /** The number of elements before a place, which may be removed. */
  #stored(place: Place): number {
    return placeOf(this.#sequence.tree, place);
  }

  #shownBefore(place: Place): number {
    const index = this.#stored(place);
    // Usually, no place is hidden.
    if (index <= this.length && this.storedIndex(index) <= index) return index;
    return firstIndex(0, this.length, (at) => this.#stored(this.#shown[at]!) >= index);
  }

  #add(id: string, replica: number, seq: number): Place {
    const place = { id, replica, seq, isShown: false };
    this.#places.set(id, this.#places.get(id)?.concat(place) ?? [place]);
    this.#elements[replica] ??= new Map();
    this.#elements[replica].set(seq, place);
    return place;
  }

  #readLog(): void {
    if (this.#part === undefined || this.#sequence.log.total === this.#operations) return;
    const sequence = this.#sequence;
    const { log } = sequence;
    this.#operations = log.total;
    for (let replica = 0; replica < sequence.replicas.size; replica++) {
      for (let seq = this.#nexts[replica] ?? 0; seq < log.next(replica) && this.#changed; seq++) {
        const run = log.runOf(replica, seq);
        let place: Place | undefined;
        if (log.kind(run) < REMOVE_FORWARD) {
          const index = sequence.indexOf(replica, seq);
          if (index !== undefined) place = this.#add(this.#list.get(index)!, replica, seq);
        } else {
          const offset = (seq - log.seq(run)) * (log.kind(run) === REMOVE_FORWARD ? 1 : -1);
          place = this.#elements[log.refReplica(run)]?.get(log.refSeq(run) + offset);
        }
        if (place) this.note(place.id);
      }
      this.#nexts[replica] = log.next(replica);
    }
  }

  #update(ids: Set<string>): void {
    const added: Place[] = [];
    for (const id of ids) {
      const before = this.#places.get(id) ?? [];
      const places: Place[] = [];
      for (const place of before)
        if (this.#sequence.indexOf(place.replica, place.seq) !== undefined) places.push(place);
        else this.#elements[place.replica]!.delete(place.seq);
      if (places.length === 0) this.#places.delete(id);
      else if (places.length < before.length) this.#places.set(id, places);
      places.sort((a, b) => this.#stored(a) - this.#stored(b));
      const was = before.find(({ isShown }) => isShown);
      const is = hasKey(this.#items, id) ? places[0] : undefined;
      if (was === is) continue;
      if (is) added.push(is);
      if (was === undefined) continue;
      const stored = this.#stored(was);
      const first = firstIndex(0, this.length, (at) => this.#stored(this.#shown[at]!) >= stored);
      const index = this.#shown.indexOf(was, first);
      was.isShown = false;
      this.#shown.splice(index, 1);
      this.steps.removed(index, 1);
    }
    for (const place of added) {
      const index = this.#shownBefore(place);
      place.isShown = true;
      this.#shown.splice(index, 0, place);
      this.steps.inserted(index, [place.id]);
    }
    ids.clear();
  }

  #rebuild(): void {
    const ids = (): string[] => this.#shown.map(({ id }) => id);
    const before = this.#events.hasListeners && ids();
    this.#places.clear();
    this.#shown = [];
    this.#elements = [];
    this.#nexts = [];
    this.#operations = 0;
    this.#changed = new Set();
    watchKeys(this.#items, this);
    if (this.#part?.length) {
      const { tree, log, replicas } = this.#sequence;
      const stored = this.#list.toArray().values();
      tree.visit(0, tree.length, (replica, first, size) => {
        for (let seq = first; seq < first + size; seq++) {
          const id = stored.next().value!;
          const isShown = !this.#places.has(id) && hasKey(this.#items, id);
          const place = Object.assign(this.#add(id, replica, seq), { isShown });
          if (isShown) this.#shown.push(place);
        }
      });
      this.#nexts = Array.from({ length: replicas.size }, (_, replica) => log.next(replica));
      this.#operations = log.total;
    }
    for (const { index, removed, inserted } of before ? stepsBetween(before, ids()) : []) {
      if (removed > 0) this.steps.removed(index, removed);
      if (inserted.length > 0) this.steps.inserted(index, inserted);
    }
  }
}
