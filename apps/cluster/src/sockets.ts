import { SettingsError } from "@coterie/server/internal";

/** The values of the transport's option `sockets`. */
export const socketsNames = ["libzmq", "net", "auto"] as const;

export type SocketsName = (typeof socketsNames)[number];

/**
 * Returns the sockets to use: those that `--sockets` names, or libzmq. If the addon of libzmq does not load, the default falls
 * back to `net` with a warning, and a flag that needs the addon throws `SettingsError`.
 */
export async function chooseSockets<Name extends SocketsName | "mixed">(
  asked: Name | undefined,
  warn: (text: string) => void,
): Promise<Name | SocketsName> {
  if (asked === "net" || asked === "auto") return asked;
  const { checkLibzmq } = await import("@coterie/transport");
  try {
    await checkLibzmq();
    return asked || "libzmq";
  } catch (error) {
    const { cause } = error as Error;
    const reason = cause instanceof Error ? cause.message.split("\n")[0] : "it needs Node.js";
    const problem = `the package zeromq does not load here (${reason})`;
    if (asked) throw new SettingsError(`--sockets ${asked} needs libzmq, but ${problem}: use --sockets net`);
    warn(`using the net sockets instead of libzmq, because ${problem}; --sockets net avoids this notice`);
    return "net";
  }
}
