import type { Invariant } from "@coterie/simulation";
import type { Member } from "./member.ts";

/**
 * Every revision changes something, so a watch of all keys returns each revision, once and in order; and the same on all
 * members, in all their lives.
 */
export function storeInvariants(): Invariant<Member>[] {
  const revisions = new Map<number, string>();
  const readers = new WeakMap<Member, { read: number; revision: number; begun: string | null }>();
  return [
    {
      name: "watches are complete, in order, and tell the same everywhere",
      check(member, id) {
        const reader = readers.get(member) ?? { read: 0, revision: 1, begun: null };
        readers.set(member, reader);
        for (; reader.read < member.told.length; reader.read++) {
          const told = member.told[reader.read]!;
          if ("beginsBehind" in told) {
            if (reader.begun !== null) return `${id} was told a part of revision ${reader.revision + 1}`;
            reader.revision = told.beginsBehind;
            continue;
          }
          if (told.revision !== reader.revision + 1)
            return `${id} was told revision ${told.revision} behind ${reader.revision}`;
          reader.begun = `${reader.begun ?? ""}${told.type} ${told.key} ${told.entry?.value}\n`;
          if (told.more) continue;
          const known = revisions.get(told.revision) ?? reader.begun;
          revisions.set(told.revision, known);
          if (known !== reader.begun)
            return `revision ${told.revision} is ${reader.begun} at ${id}, and was ${known}`;
          reader.revision = told.revision;
          reader.begun = null;
        }
        return undefined;
      },
    },
  ];
}
