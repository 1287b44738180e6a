// Follows a guide as a reader would: saves its files in a project, and runs its commands there.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout } from "node:timers/promises";
import { freePorts } from "@coterie/test-support";
import type { ExecutionContext } from "ava";
import { type Block, blocksOf } from "../src/blocks.ts";
import { createProject } from "../src/run.ts";

const patienceMs = 120_000;

export interface Terminal {
  /** Everything that the command has printed so far. */
  readonly output: string;
  /** Resolves with the exit code. */
  readonly exited: Promise<number | null>;
  prints(text: string): Promise<unknown>;
  stop(signal: NodeJS.Signals): Promise<number | null>;
}

export interface Guide {
  readonly folder: string;
  readonly blocks: readonly Block[];
  /** Replaces the printed addresses in a text with the ones that this test uses. */
  local(text: string): string;
  /** The lines of the page's shell blocks that match. */
  commands(pattern: RegExp): string[];
  /** Runs a line of the form `NAME=value node ARGUMENTS`. */
  run(command: string, folder?: string): Terminal;
  /** Resolves with the first truthy result of `check`. */
  until<T>(check: () => T | Promise<T>): Promise<NonNullable<T>>;
}

/** The only change to the page is that each of `addresses`, a port or `HOST:PORT`, becomes a free port on loopback. */
export async function openGuide(
  t: ExecutionContext,
  page: string,
  addresses: readonly string[],
): Promise<Guide> {
  const ports = await freePorts(addresses.length);
  const printed = new RegExp(`\\b(${addresses.join("|")})\\b`, "g");
  const local = (text: string): string =>
    text.replaceAll(
      printed,
      (old) => `${old.includes(":") ? "127.0.0.1:" : ""}${ports[addresses.indexOf(old)]}`,
    );
  const blocks = blocksOf(page).map((block) => ({ ...block, code: local(block.code) }));
  const project = await createProject(
    blocks.flatMap(({ file, code }) => (file ? [[file, code] as const] : [])),
  );
  const terminals: Terminal[] = [];
  t.teardown(async () => {
    await Promise.all(terminals.map((terminal) => terminal.stop("SIGKILL")));
    await project[Symbol.asyncDispose]();
  });

  async function until<T>(check: () => T | Promise<T>): Promise<NonNullable<T>> {
    for (const end = Date.now() + patienceMs; Date.now() < end; await setTimeout(50)) {
      const result = await check();
      if (result) return result;
    }
    throw new Error(`${check} never held. Output:\n${terminals.map(({ output }) => output).join("---\n")}`);
  }

  function watch(child: ChildProcess): Terminal {
    const terminal = {
      output: "",
      exited: once(child, "close").then(([code]) => code),
      prints: (text: string) => until(() => terminal.output.includes(text)),
      stop(signal: NodeJS.Signals) {
        child.kill(signal);
        return terminal.exited;
      },
    };
    for (const stream of [child.stdout!, child.stderr!])
      stream.on("data", (text) => (terminal.output += text));
    terminals.push(terminal);
    return terminal;
  }

  return {
    folder: project.folder,
    blocks,
    local,
    until,
    commands: (pattern) =>
      blocks
        .flatMap(({ language, code }) => (language === "sh" ? code.split("\n") : []))
        .filter((line) => pattern.test(line)),
    run(command, cwd = project.folder) {
      const words = command.split(" ");
      const at = words.indexOf("node");
      const env = {
        ...process.env,
        ...Object.fromEntries(words.slice(0, at).map((word) => word.split("="))),
      };
      return watch(spawn(process.execPath, words.slice(at + 1), { cwd, env }));
    },
  };
}

/** Stops a program as its process manager would. Windows has no signals, and ends the program at once. */
export async function stopsCleanly(t: ExecutionContext, terminal: Terminal): Promise<void> {
  const code = await terminal.stop("SIGTERM");
  if (process.platform !== "win32") t.is(code, 0, terminal.output);
}
