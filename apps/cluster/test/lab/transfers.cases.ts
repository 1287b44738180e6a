import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { readTransfers } from "../../src/lab/bank/transfers.ts";

const bad: [name: string, text: string, message: RegExp][] = [
  ["empty", "", /it has no transfers/],
  ["without transfers", "from,to,amount\n", /it has no transfers/],
  ["without a column", "from,amount\nAnn,1\n", /no to$/],
  ["an amount in words", "from,to,amount\nAnn,Bob,1\nAnn,Bob,much\n", /line 3 has the amount "much"/],
  ["a negative amount", "from,to,amount\nAnn,Bob,-1\n", /line 2 .* above 0/],
  ["an amount of nothing", "from,to,amount\nAnn,Bob,0.00\n", /line 2 .* above 0/],
  ["three decimals", "from,to,amount\nAnn,Bob,1.005\n", /line 2/],
  ["to itself", "from,to,amount\nAnn,Ann,1\n", /line 2 goes from Ann to itself/],
  ["a nameless account", "from,to,amount\n,Ann,1\n", /line 2: an account's name/],
  ["too few fields", "from,to,amount\nAnn,Bob\n", /is not valid CSV: .*line 2/],
  ["a column twice", "from,to,amount,Amount\nAnn,Bob,1,2\n", /line 1 must name the column amount once/],
  ["a comma for thousands", 'from,to,amount\nAnn,Bob,"1,200"\n', /line 2 has the amount "1,200"/],
  ["an open quote", 'from,to,amount\n"Ann,Bob,1\n', /is not valid CSV/],
];
for (const [name, text, message] of bad)
  test(`an invalid file of transfers is rejected: ${name}`, async (t) => {
    const file = join(temporaryFolder(t), "transfers.csv");
    await writeFile(file, text);
    await t.throwsAsync(readTransfers(file), { code: "TRANSFERS", message });
  });

test("amounts are exact", async (t) => {
  const file = join(temporaryFolder(t), "transfers.csv");
  await writeFile(file, "\ufefffrom, to ,AMOUNT\nAnn,Bob,0.1\nAnn,Bob,999999999999.99\nAnn,Bob,7\n");
  t.deepEqual(
    (await readTransfers(file)).map(({ cents }) => cents),
    [10, 99_999_999_999_999, 700],
  );
  await t.throwsAsync(readTransfers(`${file}.none`), { code: "ENOENT" });
});

test("a file is read as spreadsheets and editors save it", async (t) => {
  const file = join(temporaryFolder(t), "transfers.csv");
  for (const content of [
    "sep=;\nfrom;to;amount\n;;\nZoë;Bob;12,50\n",
    "Transfers, May\n\nfrom,to,amount\r\nZoë,Bob,12.50\n,,\r",
    Buffer.from("\ufefffrom\tnote\tto\tamount\r\nZoë\t\tBob\t12.5\r\n", "utf16le"),
  ]) {
    await writeFile(file, content);
    t.deepEqual(await readTransfers(file), [{ id: "1", from: "Zoë", to: "Bob", cents: 1_250 }]);
  }
  await writeFile(file, "from,to,amount\nZoë,Bob,1\n", "latin1");
  await t.throwsAsync(readTransfers(file), { message: /line 2 is not valid UTF-8/ });
});
