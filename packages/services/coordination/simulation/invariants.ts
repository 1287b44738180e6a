import type { Invariant } from "@coterie/simulation";
import type { State } from "../src/core/state.ts";
import type { Act, Member } from "./member.ts";

type LockAct = Extract<Act, { readonly lock: string }>;

/** Looks at each act of each member once, in the order of the world. */
export function ofActs(
  name: string,
  judge: (act: Act, member: Member) => string | undefined,
): Invariant<Member> {
  const seen = new WeakMap<Member, number>();
  return {
    name,
    check(member, id) {
      for (let i = seen.get(member) ?? 0; i < member.acts.length; i++) {
        seen.set(member, i + 1);
        const wrong = judge(member.acts[i]!, member);
        if (wrong !== undefined) return `${id}: ${wrong}`;
      }
      return undefined;
    },
  };
}

/** A counter outside the group that checks tokens, and that holders read, raise and write. */
interface Resource {
  latest: number;
  value: number;
  readonly read: Map<number, number>;
}

/** Whatever is paused, cut off or late: no holder overwrites what another one wrote. */
function noUpdateIsLost(): Invariant<Member> {
  const resources = new Map<string, Resource>();
  return ofActs("at a resource that checks tokens no update is lost", (act) => {
    if (act.type !== "entered" && act.type !== "wrote") return undefined;
    const { lock, token } = act;
    const resource = resources.get(lock) ?? { latest: 0, value: 0, read: new Map<number, number>() };
    resources.set(lock, resource);
    if (token < resource.latest) return undefined;
    resource.latest = token;
    if (act.type === "entered") {
      if (resource.read.has(token)) return `token ${token} of ${lock} was given twice`;
      resource.read.set(token, resource.value);
    } else if (resource.read.has(token)) {
      if (resource.read.get(token) !== resource.value) return `an update of ${lock} is lost`;
      resource.read.set(token, ++resource.value);
    }
    return undefined;
  });
}

/** Every watch goes from one change to the same next one, wherever it runs. */
function noChangeIsMissed(): Invariant<Member> {
  const next = new Map<number, string>();
  return ofActs("watches miss nothing and repeat nothing", (act) => {
    if (act.type !== "saw") return undefined;
    const { after, revision, what } = act;
    const step = `${revision} ${what}`;
    const known = next.get(after) ?? step;
    next.set(after, known);
    if (revision <= after) return `revision ${revision} was seen after ${after}`;
    return known === step ? undefined : `behind ${after} it saw ${step}, and another saw ${known}`;
  });
}

/** Whatever is acknowledged anywhere is seen by every cached read that begins afterwards. */
function noCacheIsStale(): Invariant<Member> {
  const acknowledged = new Map<string, number>();
  const reads = new WeakMap<Member, Map<number, number>>();
  return ofActs(
    "no cached read is older than a write that was acknowledged before it began",
    (act, member) => {
      const known = "path" in act ? (acknowledged.get(act.path) ?? 0) : 0;
      const asked = reads.get(member) ?? new Map<number, number>();
      reads.set(member, asked);
      if (act.type === "acknowledged") acknowledged.set(act.path, Math.max(known, act.revision));
      else if (act.type === "asked") asked.set(act.call, known);
      else if (act.type === "read" && act.revision < asked.get(act.call)!)
        return `${act.path} was read as of ${act.revision}, though ${asked.get(act.call)} was acknowledged`;
      return undefined;
    },
  );
}

/** Ephemeral files and locks are there exactly as long as their sessions, and tokens rise. */
function stateIsSound(): Invariant<Member> {
  const before = new WeakMap<Member, { readonly applied: number; readonly state: State }>();
  return {
    name: "files and locks go with their session and never before, and tokens rise",
    check(member, id) {
      const applied = member.coordination.log.status().appliedIndex;
      const last = before.get(member);
      if (last?.applied === applied) return undefined;
      const state = member.state();
      if (state === undefined) return undefined;
      before.set(member, { applied, state });
      const wrong = faultIn(state) ?? (last && faultBetween(last.state, state));
      return wrong && `${id}: ${wrong}`;
    },
  };
}

function faultIn({ files, sessions, locks }: State): string | undefined {
  for (const [path, { owner }] of files)
    if (owner !== null && !sessions.get(owner)?.files.has(path)) return `${path} has outlived its session`;
  for (const [name, { holders, waiting }] of locks)
    for (const { session, request } of [...holders, ...waiting])
      if (sessions.get(session)?.requests.get(request) !== name)
        return `${name} is held or waited for by a session that does not want it`;
  return undefined;
}

function faultBetween(before: State, { files, sessions, locks }: State): string | undefined {
  for (const [path, { owner }] of before.files)
    if (owner !== null && sessions.has(owner) && !files.has(path)) return `${path} went before its session`;
  for (const [name, { token }] of before.locks)
    if ((locks.get(name)?.token ?? token) < token) return `the token of ${name} has fallen`;
  return undefined;
}

/** Additional invariant if no node is away for a whole lease: sessions survive leader changes. */
export function whileLeadersChange(): Invariant<Member>[] {
  const staying = ofActs("a session survives its leaders", (act) =>
    act.type === "expired" ? `session ${act.session} was ended` : undefined,
  );
  return [...whileClocksRun(), staying];
}

/** What holds whatever happens. */
export function everywhere(): Invariant<Member>[] {
  return [noUpdateIsLost(), noChangeIsMissed(), stateIsSound()];
}

/** What holds besides while no clock stands still. */
export function whileClocksRun(): Invariant<Member>[] {
  return [...everywhere(), noCacheIsStale()];
}

/**
 * What holds besides while no process stops: a holder is told that its lock is lost before the next one has it. Clocks drift,
 * messages are lost and links are cut.
 */
export function whileAllRun(): Invariant<Member>[] {
  const holders = new Map<string, LockAct>();
  const exclusive = ofActs("a holder is told before the next one has the lock", (act) => {
    if (!("lock" in act) || act.type === "wrote") return undefined;
    const holder = holders.get(act.lock);
    if (act.type !== "entered") {
      if (holder?.token === act.token) holders.delete(act.lock);
      return undefined;
    }
    holders.set(act.lock, act);
    return holder && `${act.lock} was taken under ${act.token} while ${holder.token} held it`;
  });
  return [...whileClocksRun(), exclusive];
}
