#!/usr/bin/env node
import { readFile } from "node:fs/promises";
import { parseArgs } from "node:util";
import { printable, refuseRepeatedFlags } from "@coterie/options/internal";
import { auditLedger } from "../audit/audit.ts";
import { drawReceipt } from "../core/draw-receipt.ts";
import { verifyReceipt } from "../core/receipt.ts";
import { LedgerOptionError } from "../errors.ts";

const usage = `coterie-ledger audit FOLDER [--log KEY] [--receipt FILE]...
coterie-ledger verify RECEIPT ENTRY --log KEY [--witness KEY]...
coterie-ledger draw RECEIPT ENTRY

audit reports all differences between a ledger's folder and what was signed. Receipts that were stored elsewhere
reveal whether entries were cut off the end. verify checks a receipt against a file with the entry's bytes, offline.
draw prints the proof as an SVG image. KEY is the log's verifier key. The exit code is 1 if there are findings or errors.`;

const options = {
  log: { type: "string" },
  receipt: { type: "string", multiple: true, default: [] as string[] },
  witness: { type: "string", multiple: true, default: [] as string[] },
  help: { type: "boolean", short: "h" },
} as const;

const counted = (count: number, one: string, many: string): string => `${count} ${count === 1 ? one : many}`;

async function audit(folder: string, log: string | undefined, files: readonly string[]): Promise<void> {
  const receipts = await Promise.all(files.map((file) => readFile(file, "utf8")));
  const { size, findings } = await auditLedger(folder, { ...(log && { log }), receipts });
  for (const { text } of findings) console.log(printable(text));
  const entries = counted(size, "entry", "entries");
  console.log(
    findings.length > 0
      ? `${counted(findings.length, "finding", "findings")} in ${entries}`
      : `${entries}, all unchanged`,
  );
  if (findings.length > 0) process.exitCode = 1;
}

async function verify(receipt: string, entry: string, log: string, witnesses: string[]): Promise<void> {
  const verified = verifyReceipt(await readFile(receipt, "utf8"), await readFile(entry), { log, witnesses });
  const { origin, size } = verified.checkpoint;
  console.log(`entry ${verified.index} of ${origin}, which had ${size} entries`);
  for (const { witness, time } of verified.witnesses)
    console.log(`signed by ${witness} at ${new Date(time * 1000).toISOString()}`);
}

async function main(): Promise<void> {
  const { values, positionals, tokens } = parseArgs({ options, allowPositionals: true, tokens: true });
  refuseRepeatedFlags(tokens, values, LedgerOptionError);
  const [command, first, second, ...others] = positionals;
  if (values.help) console.log(usage);
  else if (command === "audit" && first !== undefined && second === undefined)
    await audit(first, values.log, values.receipt);
  else if (command === "verify" && second !== undefined && others.length === 0 && values.log !== undefined)
    await verify(first!, second, values.log, values.witness);
  else if (command === "draw" && second !== undefined && others.length === 0)
    process.stdout.write(drawReceipt(await readFile(first!, "utf8"), await readFile(second)));
  else {
    const isKnown = command !== undefined && ["audit", "verify", "draw"].includes(command);
    throw new LedgerOptionError(
      `${isKnown ? `Invalid arguments for ${command}.` : "Unknown command."}\n\n${usage}`,
    );
  }
}

main().catch((error: Error) => {
  console.error(`coterie-ledger: ${printable(error.message, "lines")}`);
  process.exitCode = 1;
});
