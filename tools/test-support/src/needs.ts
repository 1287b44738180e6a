type Declare = (title: string, ...rest: never[]) => void;

/**
 * Declares tests that need a program or another resource: `needs("etcd", hasEtcd, test.serial)(title, run)`. Without it, they are
 * skipped, and the closing lines of `npm test` name what is missing.
 */
export function needs<Test extends { readonly skip: Declare }>(
  what: string,
  isThere: unknown,
  test: Test,
): Test["skip"] {
  if (isThere) return test as unknown as Declare;
  return (title, ...rest) => test.skip(`${title} [needs ${what}]`, ...rest);
}
