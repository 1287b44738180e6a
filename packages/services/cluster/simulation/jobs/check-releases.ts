// The rules for deployments and rollbacks of the application.
import type { Release } from "@coterie/simulation";
import type { JobsSettings } from "./application.ts";
import { checkRepeats } from "./check-excuses.ts";
import { leaseMs, type Verdict } from "./history.ts";
import {
  commonPeriodMs,
  type Firing,
  otherThan,
  overrides,
  type ReleaseHistory,
  type Rest,
  releases,
  type Work,
} from "./release-history.ts";

export function checkReleases(
  { works, refused, firings, rests }: ReleaseHistory,
  verdict: Verdict,
  { workers, clientsStore }: JobsSettings,
): void {
  for (const work of works.values()) checkWork(work, verdict);
  for (const { effects } of firings.values()) checkRepeats(effects, verdict);
  if (refused.size > 0) verdict.reach("old worker refused a new input");
  for (const same of Map.groupBy(firings.values(), (one) => `${one.name} ${one.scheduledAt}`).values())
    verdict.expect(same.length === 1, "no schedule fires twice", ...same);
  for (const name of Object.keys(releases[2].schedules)) {
    const times = [...firings.values()].flatMap((one) => (one.name === name ? one.scheduledAt : []));
    const first = Math.ceil(Math.min(...times) / commonPeriodMs) * commonPeriodMs;
    for (let at = first; at < rests.at(-1)!.until; at += commonPeriodMs)
      verdict.expect(
        times.includes(at),
        "a time that both releases schedule is not skipped",
        name,
        new Date(at),
      );
  }
  for (const [i, rest] of rests.entries()) {
    checkSettings(rest, verdict);
    const next = clientsStore && workers === "clients" ? undefined : rests[i + 1];
    const own = [...firings.values()].filter((one) => !(next && isMadeUpByRollback(one, rest, next)));
    if (own.length < firings.size) verdict.except("quick-rollback-is-a-restart");
    checkSchedules(rest, own, verdict);
  }
}

/** Whether a schedule without an id has returned after `rest`, and made up a time of that rest which only it matches. */
function isMadeUpByRollback(firing: Firing, rest: Rest, next: Rest): boolean {
  const { name, scheduledAt, madeUpAt = 0 } = firing;
  const matches = ({ release }: Rest): boolean =>
    scheduledAt % (releases[release].schedules[name]! * 1_000) === 0;
  const isOfRest = scheduledAt >= rest.from && scheduledAt < rest.until;
  const isOfRollback = madeUpAt > rest.until && madeUpAt < next.until;
  return name === "digest" && isOfRest && isOfRollback && matches(next) && !matches(rest);
}

function checkWork(work: Work, verdict: Verdict): void {
  const { expect, reach, except, excuse } = verdict;
  const { kind, release, dueAt, isStored, effects, found } = work;
  // Each caller is restarted in the end. That does not explain a call that has hung until then.
  if (!isStored)
    excuse("failed-call", [work.caller], [work.addedAt, work.failure?.at ?? work.addedAt + leaseMs], work);
  checkRepeats(effects, verdict);
  if (!isStored && !found && effects.length === 0) return;
  expect(
    effects.every(({ at }) => at >= dueAt - 1),
    "no work is done early",
    work,
  );
  const lost = found?.attempts?.filter(({ outcome }) => outcome === "lost").length ?? 0;
  if (kind === "notify" && found?.status === "failed" && lost >= releases[1].settings.notify.attemptsMax!)
    return except("kills-use-all-attempts");
  expect(found?.status !== "failed", "a deployment fails no work", work);
  expect(effects.length > 0, "a deployment loses no work", work);
  expect(found?.status === "completed", "an id finds its work after a deployment", work);
  if (kind === "trial" && effects.some((one) => one.release !== release))
    reach("job ran under its other name");
  if (kind !== "run") return;
  const version = ([1, 2] as const).find((one) => String(releases[one].steps) === String(found?.output));
  expect(version !== undefined, "a run takes the steps of one version", work);
  if (version === 1 && effects[0]?.release === 2) reach("old run ended in the new release");
}

function checkSettings({ release, settings }: Rest, { expect, reach }: Verdict): void {
  for (const name of ["notify", "digest"] as const) {
    const manual = name === "notify" ? overrides : {};
    const [own, other] = [releases[release].settings[name], releases[otherThan(release)].settings[name]];
    for (const option of Object.keys({ ...own, ...other, ...manual })) {
      const [actual, wanted] = [
        settings[name]![option],
        manual[option] ?? own[option] ?? settings.defaults![option],
      ];
      expect(
        actual === wanted,
        option in manual ? "an operator's settings stay" : "the settings are those of the running code",
        `In release ${release}, ${option} of ${name} is ${actual}, and not ${wanted}.`,
      );
    }
  }
  reach(release === 1 ? "rollback completed" : "deployment completed");
}

function checkSchedules(
  { release, from, until }: Rest,
  firings: readonly Firing[],
  { expect }: Verdict,
): void {
  for (const name of Object.keys(releases[release].schedules)) {
    const own = firings.filter(
      (one) => one.name === name && one.scheduledAt >= from && one.scheduledAt < until,
    );
    const follows = (code: Release): boolean => {
      const periodMs = (releases[code].schedules[name] ?? 0) * 1_000;
      return (
        own.length === Math.round((until - from) / periodMs) &&
        own.every((one) => (one.release ?? code) === code && one.scheduledAt % periodMs === 0)
      );
    };
    expect(
      follows(release),
      "the schedules are those of the running code",
      { name, release, from, until },
      ...own,
    );
  }
}
