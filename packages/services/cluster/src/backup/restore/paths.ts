// Chooses what a restore reads.
import type { Clock } from "@coterie/ports";
import type { TokenTable } from "../../core/token-table.ts";
import { ClusterBackupError } from "../../errors.ts";
import { type Archive, foreignSegment } from "../format/archive.ts";
import { type Branch, openBranches, openRecent, type Route, routesTo } from "../format/branches.ts";
import { WrongKeyError } from "../format/encryption.ts";
import type { Base, BranchStart, Link } from "../format/layout.ts";
import type { Segment } from "../format/segment.ts";
import { timeText } from "../format/times.ts";
import { type BackupRights, defaultBranch, idTimeOf, placeOf } from "../ownership/policy.ts";
import { noBase, pointAt, pointBefore, timeOfPoint } from "./points.ts";
import { type LatestTokens, latestTokens } from "./restored-tokens.ts";

export interface PathRequest {
  readonly at?: number | undefined;
  readonly branch?: number | undefined;
  /** The name of the cluster that restores. */
  readonly cluster?: string | undefined;
  readonly clock: Clock;
  /** Where the writer has stopped, if the caller has waited for that. */
  readonly replaces?: BranchStart["replaces"] | undefined;
  /** Whether the option `restore` is `auto`, which takes neither a time nor a branch. */
  readonly isAuto?: boolean | undefined;
  /** For a trial, which only reports the loss. */
  readonly acceptsLoss?: boolean | undefined;
}

/** A base, and the segments that lead from it to the point `number`. */
export interface RestorePath extends Link {
  readonly base: Base;
  readonly restoredAfter: BackupRights["restoredAfter"];
  /** The restored cluster's numbers begin no earlier than at this time. */
  readonly idTime: number;
  /** What the operator must learn if this path is restored. */
  readonly warnings: readonly string[];
  /** Why this path may lack writes that the request asks for. Only set with `acceptsLoss`. */
  readonly loss: string | undefined;
  /** What became of the tokens of this point, in its branch and in the default one. */
  laterTokens(restored: TokenTable | undefined): AsyncIterable<LatestTokens>;
  /** One chunk for each part, from the part `from` on. */
  parts(from?: number): AsyncIterable<Uint8Array>;
  /** Leaves out the segments before the number `from`. */
  segments(from?: number): AsyncIterable<Segment>;
}

/**
 * The ways to restore a backup, best first. If reading a path finds damage, the next one avoids that object. Throws
 * `ClusterBackupError` when no path is left that leads to the requested point.
 */
export async function* findPaths(root: Archive, request: PathRequest): AsyncIterable<RestorePath> {
  const { at, cluster, clock } = request;
  let isPartial = request.replaces !== undefined && at === undefined && request.branch === undefined;
  // A cluster that has gone on next to its successors may have the latest writes.
  let branches = isPartial
    ? await openRecent(root, undefined, Math.min(...(await root.survivors())))
    : await openBranches(root);
  const usual = defaultBranch(branches, cluster);
  if (!usual) throw noBase(root);
  const chosen = branches.find(({ id }) => id === (request.branch ?? usual.id));
  if (!chosen)
    throw new ClusterBackupError(
      `${root.url} has no branch ${request.branch}. Set restore.branch (COTERIE_RESTORE_BRANCH) to one of ${branches.map(({ id }) => id).join(", ")}.`,
    );
  const damage = (): Error[] =>
    [...new Set([chosen, ...branches])].flatMap((one) => [...one.damage.values()]);
  if (!chosen.head) throw damage()[0];
  const found = at === undefined ? undefined : await pointAt(branches, chosen, at, clock.wall());
  const wanted = found?.point ?? (await pointBefore(branches, chosen, chosen.last + 1));
  const notes = [
    ...(found?.warnings ?? []),
    ...(request.branch === undefined ? othersThan(chosen, branches) : []),
  ];
  const advice = request.isAuto ? ", and COTERIE_RESTORE to the backup's URL instead of auto" : "";
  const later = branches.find(({ id, head }) => request.branch === undefined && id > chosen.id && !head);
  const unreadable =
    later &&
    `Branch ${later.id} of ${root.url} cannot be read, and may have the latest writes. ${later.damage.values().next().value?.message ?? "Its objects are missing."} To restore without that branch, set restore.branch (COTERIE_RESTORE_BRANCH) to ${chosen.id}${advice}.`;
  const isExact = found?.isExact ?? chosen.holeUpTo(chosen.last) < (wanted?.number ?? 0);
  for (let point = wanted; point;) {
    const { branch, number, header } = point;
    const reached = timeOfPoint(branches, chosen, point, clock.wall());
    const isShort = (point !== wanted || !isExact) && reached !== at;
    const restored = point;
    for await (const route of routesTo(branches, point)) {
      const [time, cause] = [timeText(reached), damage()[0]?.message];
      const end = found
        ? `and not ${timeText(at!)}`
        : `although it went on until ${timeText(chosen.head.header.time)} or longer`;
      const short = `${cause ?? `${root.url} has a gap.`} The backup can only be restored up to ${time}, ${end}. To accept the loss of the later writes, set restore.at (COTERIE_RESTORE_AT) to ${time}${advice}.`;
      const loss = unreadable ?? (isShort ? short : found?.outage);
      if (loss !== undefined && !request.acceptsLoss) throw new ClusterBackupError(loss);
      const detour = cause === undefined ? [] : [`${cause} The restore has reached ${time} without it.`];
      yield {
        ...{ number, header, loss, base: route.base },
        idTime: Math.max(header.time, ...branches.map(idTimeOf)),
        restoredAfter: {
          parent: placeOf(branch.id, point),
          replaces: request.replaces ?? { branch: usual.id, number: usual.last },
        },
        warnings: [...(loss === undefined ? detour : [loss]), ...notes],
        async *laterTokens(tokens) {
          for (const one of new Set([chosen, usual])) yield await latestTokens(one, restored, tokens);
        },
        parts: (from = 0) => readParts(route, from),
        segments: (from = 0) => readSegments(route, from),
      };
    }
    // The way around damage may lead through earlier branches.
    if (isPartial) [branches, isPartial] = [await openBranches(root, { opened: branches }), false];
    else point = await pointBefore(branches, branch, Math.max(branch.holeUpTo(number), header.run.first));
  }
  const [cause] = damage();
  if (!cause || cause instanceof WrongKeyError) throw cause ?? noBase(root);
  throw new ClusterBackupError(
    `${cause.message} Neither the requested point nor an earlier one can be restored. Put an intact copy of the object back, or restore another backup.`,
    { cause },
  );
}

/** Warns of the branches that the operator may have meant instead. */
function othersThan(chosen: Branch, branches: readonly Branch[]): string[] {
  const { cluster, time } = chosen.head!.header;
  const others = branches
    .filter(({ id, head }) => id > chosen.id || (head?.header.time ?? 0) > time)
    .filter(({ head }) => !head?.header.branch?.isCopy || head.header.cluster === cluster);
  return others.map(({ id, head }) => {
    const start = `The restore has used branch ${chosen.id} of the backup. Branch ${id}`;
    if (!head) return `${start} cannot be read, and may have later data.`;
    return `${start} has other data, of cluster ${head.header.cluster} until ${timeText(head.header.time)}. If you need that data, restore again with restore.branch (COTERIE_RESTORE_BRANCH) set to ${id}.`;
  });
}

async function* readParts({ base, legs }: Route, from: number): AsyncIterable<Uint8Array> {
  const { branch } = legs[0]!;
  try {
    yield* branch.archive.parts(base, from);
  } catch (error) {
    branch.noteBase(base, error);
    throw error;
  }
}

async function* readSegments({ legs }: Route, from: number): AsyncIterable<Segment> {
  for (const { branch, first, number: last, header } of legs) {
    let next = Math.max(first, from);
    try {
      for await (const segment of branch.archive.segments(next, last)) {
        if (segment.header.run.id !== header.run.id) throw foreignSegment(branch.archive, next);
        yield segment;
        next++;
      }
    } catch (error) {
      await branch.noteSegment(next, error);
      throw error;
    }
  }
}
