/**
 * The lattices in the formats 3 to 8. In keyed formats, a state is a context, the number of parts, and each key with its store. A
 * change has no context, but the events of each part before its store.
 */
import type { Dot } from "@coterie/clocks";
import { Reader } from "../bytes/reader.ts";
import type { Entry } from "../document/entries/entry.ts";
import { Change } from "../document/lattices/change.ts";
import { checkStore, contextOf, type LatticeState } from "../document/lattices/lattices.ts";
import { unknownCodec } from "../document/schema/signature.ts";
import { dotsFor, ownCodec } from "../document/schema/stored-codecs.ts";
import { CorruptBytesError, InvalidUpdateError } from "../errors.ts";
import { Delta } from "../kernel/causal.ts";
import { decodeCausalContext } from "../kernel/context.ts";
import type { Causal } from "../kernel/dot-store.ts";
import { readDot } from "../kernel/dots.ts";
import type { Place, Places } from "./places.ts";

/** A state or a change of lattices. */
export interface Encoded {
  readonly bytes: Uint8Array;
  lengths?: readonly number[];
}

export class KeyedLattices {
  readonly #places: Places;

  constructor(places: Places) {
    this.#places = places;
  }

  state({ bytes, lengths }: Encoded): LatticeState {
    const reader = new Reader(bytes);
    const context = decodeCausalContext(reader.block());
    const stores = this.#each(reader, lengths, (content, place) =>
      checkStore(place.entry, readStore(content, place), context),
    );
    return { context, stores };
  }

  change({ bytes, lengths }: Encoded): Change {
    const deltas = this.#each(new Reader(bytes), lengths, (content, place) => {
      const events = Array.from({ length: content.count(3) }, () => readDot(content));
      return checkedDelta(place.entry, readStore(content, place), events);
    });
    if (deltas.length === 0) throw new InvalidUpdateError("a change of lattices is empty");
    return new Change(deltas, bytes.length);
  }

  #each<T>(
    reader: Reader,
    lengths: Encoded["lengths"],
    read: (content: Reader, place: Place) => T,
  ): [Entry, T][] {
    const count = reader.count(2);
    const all = Array.from({ length: count }, (_, at): [Entry, T] => {
      const place = this.#places.at(reader.text());
      const { entry } = place;
      const length = lengths?.[at] ?? (at === count - 1 ? reader.left : undefined);
      if (length === undefined || ownCodec(entry.shape) !== unknownCodec) return [entry, read(reader, place)];
      const content = reader.take(length);
      const whole = (layout: Place["layout"]): [Entry, T] => {
        const fork = content.fork();
        const value = read(fork, { entry, layout });
        fork.finish();
        return [entry, value];
      };
      try {
        return whole(place.layout);
      } catch {
        // The only value of a register ends where the part does.
        return whole(unknownCodec);
      }
    });
    reader.finish();
    return all;
  }
}

export function readStore(reader: Reader, { entry, layout }: Place): unknown {
  return dotsFor(entry.shape, layout).read(reader);
}

function checkedDelta({ shape }: Entry, store: unknown, events: readonly Dot[]): Causal<unknown> {
  const delta = new Delta(store, events);
  if (shape.dots!.isIn(store, contextOf(delta))) return delta;
  throw new CorruptBytesError("an entry does not belong to the events of its change");
}

/** In a short update, each store is followed by twice the number of its further events, or of all its events plus one. */
export function readShortChange(reader: Reader, next: () => Place, count: number): Change {
  if (count === 0) throw new InvalidUpdateError("a change of lattices is empty");
  const deltas: [Entry, Causal<unknown>][] = [];
  for (let left = count; left > 0; left--) {
    const place = next();
    const [store, head] = [readStore(reader, place), reader.uint()];
    const events: Dot[] = head % 2 === 1 ? [] : [...place.entry.shape.dots!.dots(store)];
    for (let more = Math.floor(head / 2); more > 0; more--) events.push(readDot(reader));
    deltas.push([place.entry, checkedDelta(place.entry, store, events)]);
  }
  return new Change(deltas);
}
