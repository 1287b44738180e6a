// Writes the closing lines of a run.
import type { Report } from "./attempt.ts";
import { needOf } from "./skips.ts";
import { isPassOrSkip } from "./tally.ts";

const listOf = (heading: string, items: readonly string[]): string[] => [
  `${heading}${items.length > 0 ? ":" : ""}`,
  ...items.map((item) => `  ${item}`),
];

/** The text ends with `N passed, N failed`. A skipped test for which `maySkip` returns false counts as failed. */
export function summary(
  reports: readonly Report[],
  maySkip: (test: string) => boolean = () => true,
): { readonly text: string; readonly hasPassed: boolean } {
  const sum = (key: "passed" | "failed"): number => reports.reduce((n, one) => n + one[key], 0);
  const skipped = reports.flatMap(({ name, skipped }) => skipped.map((title) => `${name}: ${title}`));
  const unlisted = skipped.filter((test) => !maySkip(test));
  const [passed, failed] = [sum("passed"), sum("failed") + unlisted.length];
  const skips = [...Map.groupBy(skipped, needOf)]
    .sort(([, a], [, b]) => b.length - a.length)
    .flatMap(([need, tests]) => (need === undefined ? tests : [`${tests.length} without ${need}`]));
  const repeated = reports.flatMap(({ repeats, failed }) =>
    repeats === undefined ? [] : `${repeats} (the repeat ${failed > 0 ? "failed" : "passed"})`,
  );
  const failures = reports.filter((one) => one.hasFailed || one.failed > 0);
  const lines = [
    "",
    ...failures.flatMap(({ name, failed, output }) => [
      `${name} failed${failed > 0 ? "" : " at first"}:`,
      ...output.filter((line) => !isPassOrSkip(line)),
      "",
    ]),
    ...listOf(`${skipped.length} skipped`, skips),
    ...unlisted.map((test) => `Failed, because tools/ci/runner/skips.ts does not list this skip: ${test}`),
    ...listOf(`${repeated.length} repeated`, repeated),
    `${passed} passed, ${failed} failed`,
  ];
  return { text: lines.join("\n"), hasPassed: failed === 0 };
}
