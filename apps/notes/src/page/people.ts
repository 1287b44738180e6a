import type { Others, Presence, Writer } from "@coterie/crdt-codemirror";
import type { Presences } from "@coterie/crdt-sync/client";
import { session } from "./session.ts";

const animals = [
  "Badger",
  "Crane",
  "Dormouse",
  "Finch",
  "Hare",
  "Heron",
  "Ibex",
  "Lynx",
  "Marten",
  "Otter",
  "Stoat",
  "Wren",
];
const colors = ["#b4375b", "#1d6fa5", "#2c7a4b", "#8a5a00", "#7248b3", "#a63d14"];
const one = <T>(of: readonly T[]): T => of[Math.floor(Math.random() * of.length)]!;

/** A guest gets the name of a random animal. */
export const me: Writer = { name: session?.user ?? one(animals), color: one(colors) };

/** The presence state of another page: its caret, and the path of the text that contains the caret. */
type PageState = Presence & { readonly where?: string };

export function people(others: Presences<PageState>): readonly Writer[] {
  // `user` comes from the server, but a page can send any name.
  return [...others.states.values()].map(({ name, color, user }) => ({
    name: user ?? `${name} (guest)`,
    color,
  }));
}

/** The carets in one of the page's editors. */
export function placesIn(others: Presences<PageState>, where: string): Others {
  return {
    get states() {
      return new Map([...others.states].filter(([, state]) => state.where === where));
    },
    set: (presence) => others.set({ ...presence, where }),
    onChange: (listener) => others.onChange(listener),
  };
}
