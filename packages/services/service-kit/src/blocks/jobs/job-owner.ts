/** A run of a workflow. `prefix` is that of its objects. */
export interface OwningRun {
  readonly prefix: string;
  readonly type: string;
  readonly id: string;
}

interface Owner {
  readonly run: OwningRun;
  /** The failed job that takes the child's place, if it still exists. */
  readonly continues?: number | undefined;
}

const given: unique symbol = Symbol.for("coterie.owner");

/** Options for the root of a flow whose only child is the job of a run. */
export function owning(owner: Owner): object {
  return { [given]: owner };
}

/** The argument of `owning`. */
export function ownerOption(options: object): Owner | undefined {
  return (options as { readonly [given]?: Owner })[given];
}
