import { isatty } from "node:tty";

/** Tools send SIGHUP after they have renewed a certificate or rotated a log. It ends the process only if its terminal has closed. */
export function surviveReloadSignal(): void {
  const terminals = [1, 2].filter((descriptor) => isatty(descriptor));
  process.on("SIGHUP", function onHangup(): void {
    if (terminals.every((descriptor) => isatty(descriptor))) return;
    process.off("SIGHUP", onHangup).kill(process.pid, "SIGHUP");
  });
}
