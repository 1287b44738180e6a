import test from "ava";
import { mysql, postgres } from "../../src/index.ts";
import { sessionOf } from "../../src/node/running-transaction.ts";

test("errors about a misplaced pool or connection string do not show the password", (t) => {
  const url = "postgres://shop:secret@localhost/shop";
  const mistakes = [
    ...[{ options: { password: "secret" } }, url].map(
      (pool) => () => sessionOf(pool as never, async () => {}),
    ),
    ...[postgres, mysql].flatMap((create) =>
      [url, { name: "shop", pool: url }, { name: "shop", pool: new URL(url) }].map(
        (options) => () => create(options as never),
      ),
    ),
  ];
  for (const mistake of mistakes) t.notRegex(t.throws(mistake, { name: "OptionError" }).message, /secret/);
});
