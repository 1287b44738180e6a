// The command lines of bubblewrap that take the place of a container engine. They need root, so that files have real owners.
export interface Image {
  /** The folders of an overlay file system, from the lowest to the highest. */
  readonly layers: readonly string[];
  readonly variables: Readonly<Record<string, string>>;
  readonly workdir: string;
  readonly user: string;
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
}

export const layersOf = ({ layers }: Image): string[] => layers.flatMap((layer) => ["--overlay-src", layer]);

const capabilities = ["CHOWN", "DAC_OVERRIDE", "FOWNER", "SETUID", "SETGID"];

/** Runs `command` as process 1, as the image's user. Changes to the root go into `newLayer`, or are discarded without one. */
export function sandbox(
  image: Image,
  flags: readonly string[],
  command: readonly string[],
  newLayer?: string,
): string[] {
  const variables = { HOME: image.user === "root" ? "/root" : "/home/node", ...image.variables };
  return [
    ["bwrap", "--unshare-pid", "--unshare-ipc", "--unshare-uts", "--as-pid-1", "--die-with-parent"],
    ["--cap-drop", "ALL", ...capabilities.flatMap((name) => ["--cap-add", `CAP_${name}`])],
    layersOf(image),
    newLayer === undefined ? ["--tmp-overlay", "/"] : ["--overlay", newLayer, `${newLayer}.work`, "/"],
    ["--proc", "/proc", "--dev", "/dev", "--dir", image.workdir, "--chdir", image.workdir],
    ["--clearenv", ...Object.entries(variables).flatMap((entry) => ["--setenv", ...entry])],
    flags,
    ["setpriv", `--reuid=${image.user}`, `--regid=${image.user}`, "--clear-groups", "--inh-caps=-all"],
    ["--pdeathsig=KILL", ...command],
  ].flat();
}
