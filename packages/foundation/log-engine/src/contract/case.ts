/** One guarantee of a log, as a test for any test runner. */
export interface LogCase {
  readonly name: string;
  /** Throws or rejects if the guarantee is broken. */
  run(): void | Promise<void>;
}
