import type { Invariant } from "@coterie/simulation";
import type { Member } from "./member.ts";

interface Reader {
  read: number;
  revision: number;
  begun: string;
  /** The last revision of each key that was told. */
  readonly keys: Map<string, number>;
}

/**
 * Revisions are left out where there are several groups, but never a change: each tells what the key was before, which must be what
 * was told of it last. And all members tell the same, in one order.
 */
export function groupsInvariants(): Invariant<Member>[] {
  const revisions = new Map<number, string>();
  const readers = new WeakMap<Member, Reader>();
  return [
    {
      name: "watches are complete, in order, and tell the same everywhere",
      check(member, id) {
        const reader = readers.get(member) ?? { read: 0, revision: 1, begun: "", keys: new Map() };
        readers.set(member, reader);
        for (; reader.read < member.told.length; reader.read++) {
          const told = member.told[reader.read]!;
          if ("beginsBehind" in told) {
            if (reader.begun !== "") return `${id} was told a part of a revision behind ${reader.revision}`;
            reader.revision = told.beginsBehind;
            reader.keys.clear();
            continue;
          }
          const { revision, key, entry, previous } = told;
          if (revision <= reader.revision)
            return `${id} was told revision ${revision} behind ${reader.revision}`;
          const before = reader.keys.get(key);
          if (before !== undefined && before !== (previous?.revision ?? 0))
            return `${id} was told of ${key} at revision ${before}, then at ${revision}, before which it was at ${previous?.revision}`;
          reader.keys.set(key, entry?.revision ?? 0);
          reader.begun += `${told.type} ${key} ${entry?.value}\n`;
          if (told.more) continue;
          const known = revisions.get(revision) ?? reader.begun;
          revisions.set(revision, known);
          if (known !== reader.begun)
            return `revision ${revision} is ${reader.begun} at ${id}, and was ${known}`;
          reader.revision = revision;
          reader.begun = "";
        }
        return undefined;
      },
    },
  ];
}
