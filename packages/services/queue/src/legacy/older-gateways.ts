// Coterie's own packages set some fields by themselves. A gateway of release 0.2.0 must serve those calls without them.
import { Link } from "@coterie/client-protocol/internal";
import type { Command, Put } from "../core/commands.ts";
import type { DeclaredOptions, QueueOptions } from "../options.ts";

export function settingsFor(link: Link, all: DeclaredOptions): QueueOptions {
  const { declared: _, ...settings } = all;
  return Link.supports(link, "declared-settings") ? all : settings;
}

/** The group of such a gateway would ignore `afterId`, and a longer `rememberMs`, anyway. The link refuses 0. */
export function commandFor(link: Link, command: Command): Command {
  if (command.type === "move" && !Link.supports(link, "move-pages")) {
    const { afterId: _, ...older } = command;
    return older;
  }
  if (command.type !== "put" || Link.supports(link, "custom-ids")) return command;
  const older = ({ rememberMs, ...put }: Put): Put => (rememberMs === 0 ? { ...put, rememberMs } : put);
  return { ...command, messages: command.messages.map(older) };
}
