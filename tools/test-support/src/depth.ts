// How far searches go. `npm test` sets TEST_DEPTH=short. `npm test -- --full` and AVA on its own run them in full.

export const isShort: boolean = process.env.TEST_DEPTH === "short";

/** The number of cases, seeds or steps of a search. A short run takes a tenth, and at least one. */
export const depth = (full: number): number => (isShort ? Math.ceil(full / 10) : full);

/** Marks a test's title as slow, unless the test is the one of its sweep that a short run keeps. */
export const slowUnless = (isKept: boolean, title: string): string => (isKept ? title : `${title} [slow]`);

/** The `trialsMax` of a `faultAtEveryStep` that has no limit in a full run. */
export const allTrials: number = isShort ? 3 : Number.POSITIVE_INFINITY;

/** Pass this to `catch` of `checkStateMachine`. Only the full search must reach every rare situation. */
export function allowMissIfShort(error: Error): void {
  if (!isShort || !error.message.includes("no sequence reached these situations")) throw error;
}
