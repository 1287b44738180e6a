import { once } from "node:events";
import { spawn } from "cross-spawn";

export interface CommandOptions {
  readonly cwd: string;
  /** Variables to add to the environment of this process. */
  readonly env?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
  /** Aborting this signal kills the command. */
  readonly signal?: AbortSignal;
}

/** A command did not exit with 0. The message contains its output. */
export class CommandFailedError extends Error {
  readonly code = "COMMAND_FAILED";
  override readonly name = "CommandFailedError";

  constructor(command: string, args: readonly string[], ended: string, output: string) {
    super(`\`${[command, ...args].join(" ")}\` ${ended}:\n${output.trimEnd().slice(-6000)}`);
  }
}

/**
 * The environment without the `npm_*` variables with which npm and npx pass on their configuration. A child npm then reads the
 * user's configuration, as in a plain shell.
 */
export function plainEnvironment(): Record<string, string> {
  const kept = Object.entries(process.env).filter(([key]) => !/^(npm|pnpm)_|^INIT_CWD$/.test(key));
  return Object.fromEntries(kept) as Record<string, string>;
}

/** Runs a command, and resolves with its output. Throws `CommandFailedError`. */
export function run(command: string, args: readonly string[], options: CommandOptions): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: options.cwd,
      env: { ...plainEnvironment(), ...options.env },
      stdio: ["ignore", "pipe", "pipe"],
      timeout: options.timeoutMs ?? 300_000,
      killSignal: "SIGKILL",
      ...(options.signal && { signal: options.signal }),
    });
    let output = "";
    const take = (chunk: string): void => {
      output += chunk;
    };
    child.stdout!.setEncoding("utf8").on("data", take);
    child.stderr!.setEncoding("utf8").on("data", take);
    child.on("error", reject);
    child.on("close", (code, signal) => {
      if (code === 0) resolve(output);
      else reject(new CommandFailedError(command, args, `ended with ${signal ?? code}`, output));
    });
  });
}

/** Runs a command in the user's terminal, where a registry can ask for a second factor. Resolves with whether it succeeded. */
export async function runInTerminal(
  command: string,
  args: readonly string[],
  { cwd, env }: Pick<CommandOptions, "cwd" | "env">,
): Promise<boolean> {
  const child = spawn(command, args, { cwd, env: { ...plainEnvironment(), ...env }, stdio: "inherit" });
  const [code] = await once(child, "close");
  return code === 0;
}
