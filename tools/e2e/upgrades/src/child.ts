// Loads a program with the packages of one checkout, and lets the parent process call the program's exports.
import { flushCompileCache, registerHooks } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { inspect } from "node:util";
import { packageFolders } from "../../../launch/projects.mjs";

export interface Request {
  readonly number: number;
  readonly name: string;
  readonly args: readonly unknown[];
}

export interface Reply {
  readonly number: number;
  readonly value?: unknown;
  readonly error?: { readonly code: string | undefined; readonly text: string };
}

const [checkout, program] = process.argv.slice(2) as [string, string];
const folders = packageFolders(checkout);
const here = new URL(".", import.meta.url).href;

registerHooks({
  resolve(specifier, context, next) {
    const folder = folders.get(/^@coterie\/([^/]+)/.exec(specifier)?.[1] ?? "");
    if (!folder || !context.parentURL?.startsWith(here)) return next(specifier, context);
    // A package can import itself by its name.
    return next(specifier, {
      ...context,
      parentURL: pathToFileURL(join(checkout, folder, "package.json")).href,
    });
  },
});

const calls: Record<string, (...args: unknown[]) => unknown> = await import(program);
flushCompileCache();

const send = (reply: Reply): void => void process.send!(reply);
process.once("disconnect", () => process.exit());
process.on("message", async ({ number, name, args }: Request) => {
  try {
    send({ number, value: await calls[name]!(...args) });
  } catch (error) {
    send({ number, error: { code: (error as { code?: string }).code, text: inspect(error) } });
  }
});
send({ number: 0 });
