// Cores that a test gives one handwritten message at a time.
import { Configuration, EntryKind } from "@coterie/log-engine";
import { voters } from "./running-cores.ts";

/** Gives a member one message, and returns the messages that it sends, by kind. */
export function tell(cores, from, to, $case, value, more = {}) {
  cores.drop();
  const mark = cores.members.get(from)?.is.folder.mark || undefined;
  const { charterId } = cores.get(to).is;
  cores.receive({ from, to, message: { term: 1, mark, charterId, body: { $case, value }, ...more } });
  return Object.fromEntries(cores.network.map(({ message: { body } }) => [body.$case, body.value]));
}

export const entry = (index, term, more = {}) => ({
  ...{ index, term, kind: EntryKind.NOOP, time: 0, origin: "", id: 0, data: new Uint8Array(), ...more },
});
export const configuration = (index, voting, learning) => {
  const members = { voters: voters(...voting), outgoing: [], learners: voters(...learning) };
  return entry(index, 1, { kind: EntryKind.CONFIGURATION, data: Configuration.encode(members).finish() });
};
export const append = (entries, leaderCommit = 1) => ({
  prevLogIndex: 1,
  prevLogTerm: 1,
  entries,
  leaderCommit,
  round: 0,
});
export const markOf = (cores, id) => cores.get(id).is.folder.mark;
