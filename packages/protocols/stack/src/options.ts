import type { Rpc } from "@coterie/node-kit/rpc";
import { chooseOptions, OptionError, type OptionTable } from "@coterie/options";
import { isNodeId, type NodeId } from "@coterie/ports";
import type { Part } from "./parts.ts";

/** Options of `createStack`. `Parts` has what the function of each part returns. */
export interface StackOptions<Parts = Record<string, unknown>> {
  /** The app's name, which prefixes the stack's calls. It must be the same on all nodes and in all releases. */
  readonly name: string;
  /** The host's calls. The app can serve its own methods there too. */
  readonly rpc: Rpc;
  /** The addresses of nodes by their ids, including this one. Only an empty folder takes ids from them. */
  readonly addresses: Readonly<Record<NodeId, string>>;
  /** Whether an empty folder may found a cluster, if all nodes in `addresses` are new. Otherwise, it joins theirs. */
  readonly founds: boolean;
  /** A function that opens each part. The parts open in this order. Keep their names in later releases. */
  readonly parts: { readonly [Name in keyof Parts]: (part: Part) => Parts[Name] | Promise<Parts[Name]> };
  /** Nodes in one zone may fail together, so the replicas of a shard are spread over zones. Default: none. */
  readonly zone?: string | undefined;
  /** Ends the wait of an empty folder for its peers. */
  readonly signal?: AbortSignal | undefined;
  /** Called once if this node finds that it was removed. After a restart, that is before `createStack` resolves. */
  readonly onRemoved?: (() => void) | undefined;
}

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null;
const areAll = (value: unknown, type: string): boolean =>
  isObject(value) && Object.values(value).every((one) => typeof one === type);

export const stackTable: OptionTable<StackOptions> = {
  name: { is: [(name) => typeof name === "string" && name !== "", "be a name"] },
  rpc: { is: [(rpc) => isObject(rpc) && "serve" in rpc, "be the result of createRpc"] },
  addresses: {
    is: [(all) => areAll(all, "string") && Object.keys(all!).every(isNodeId), "map node ids to addresses"],
  },
  founds: { oneOf: [true, false] },
  parts: { is: [(parts) => areAll(parts, "function"), "map names to functions"] },
  zone: {
    default: null as never,
    is: [(zone) => zone === null || isNodeId(zone), "be 1 to 64 characters of [A-Za-z0-9._-]"],
  },
  signal: {
    default: null as never,
    is: [(signal) => signal === null || (isObject(signal) && "aborted" in signal), "be an AbortSignal"],
  },
  onRemoved: { default: () => {} },
};

/** Throws `OptionError`. */
export function checkOptions(id: NodeId, options: StackOptions): void {
  const { addresses } = chooseOptions("createStack", options, stackTable);
  if (!Object.hasOwn(addresses, id)) throw new OptionError(`addresses must include this node, ${id}.`);
}
