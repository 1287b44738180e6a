import { getOrCreate } from "../collections.ts";
import type { Position } from "./position.ts";
import { type Sibling, SiblingOrder } from "./sibling-order.ts";

/** The root, which always exists. */
export const treeRoot = "";

const NO_CHILDREN: ReadonlySet<string> = /* @__PURE__ */ new Set();
/** Shorter walks to the root are not worth remembering. */
const LONG_PATH = 16;
const snapshots = /* @__PURE__ */ new WeakSet<object>();

/** Parents and children of nodes. The parent of a removed node is undefined. */
export class Places {
  readonly #parents = new Map<string, string | undefined>();
  readonly #children = new Map<string, Set<string>>();
  /** Only for nodes with a chosen place. */
  #positions: Map<string, Position> | undefined;
  /** Only for parents under which a place was chosen. */
  #orders: Map<string, SiblingOrder> | undefined;
  /** For the nodes of long paths, whether they are connected to the root. */
  #connected: Map<string, boolean> | undefined;

  has(node: string): boolean {
    return this.#parents.has(node);
  }

  parentOf(node: string): string | undefined {
    return this.#parents.get(node);
  }

  positionOf(node: string): Position | undefined {
    return this.#positions?.get(node);
  }

  children(node: string): string[] {
    return this.#orders?.get(node)?.nodes() ?? [...(this.#children.get(node) ?? [])].sort();
  }

  /** The children of a node in no particular order, without copying them. */
  childSet(node: string): ReadonlySet<string> {
    return this.#children.get(node) ?? NO_CHILDREN;
  }

  /** Like `childSet`, but the result never changes. The next change of these children copies them. */
  snapshotOf(node: string): ReadonlySet<string> {
    const children = this.childSet(node);
    if (children.size > 0) snapshots.add(children);
    return children;
  }

  /** The children of a node, for a change. */
  #writable(node: string): Set<string> {
    const children = this.#children.get(node);
    if (children !== undefined && !snapshots.has(children)) return children;
    const copy = new Set(children);
    this.#children.set(node, copy);
    return copy;
  }

  /** Whether any node has a chosen place. */
  hasPositions(): boolean {
    return (this.#positions?.size ?? 0) > 0;
  }

  /** Whether a child of the parent has a chosen place. */
  isOrdered(parent: string): boolean {
    return (this.#orders?.get(parent)?.placed ?? 0) > 0;
  }

  /** A node with its sort key. */
  sibling(node: string): Sibling {
    const position = this.positionOf(node);
    return { node, name: position?.name ?? node, steps: position?.steps ?? [] };
  }

  orderOf(parent: string): SiblingOrder {
    const children = this.#children.get(parent);
    if (children === undefined) return new SiblingOrder();
    this.#orders ??= new Map();
    return getOrCreate(this.#orders, parent, () => {
      const order = new SiblingOrder();
      for (const child of children) order.add(this.sibling(child));
      return order;
    });
  }

  /** Whether `node` is `ancestor` or below it. O(depth), or O(1) if `ancestor` has no children. */
  isBelow(node: string, ancestor: string): boolean {
    if (!this.#children.has(ancestor)) return node === ancestor;
    for (let at: string | undefined = node; at !== undefined; at = this.#parents.get(at))
      if (at === ancestor) return true;
    return false;
  }

  /** Whether a node is connected to the root. Long paths are walked only once, until a node with children moves. */
  isConnected(node: string): boolean {
    const path: string[] = [];
    let at: string | undefined = node;
    for (; at !== undefined && at !== treeRoot && !this.#connected?.has(at); at = this.#parents.get(at))
      path.push(at);
    const isConnected = at === treeRoot || (at !== undefined && this.#connected!.get(at)!);
    if (path.length > LONG_PATH) {
      this.#connected ??= new Map();
      for (const one of path) if (this.#parents.has(one)) this.#connected.set(one, isConnected);
    }
    return isConnected;
  }

  put(node: string, parent: string | undefined, position?: Position): void {
    this.delete(node);
    this.#parents.set(node, parent);
    if (parent === undefined) return;
    const siblings = this.#writable(parent);
    if (position !== undefined) {
      this.#positions ??= new Map();
      this.#positions.set(node, position);
    }
    const order = position === undefined ? this.#orders?.get(parent) : this.orderOf(parent);
    order?.add(this.sibling(node));
    siblings.add(node);
  }

  delete(node: string): void {
    if (this.#children.has(node)) this.#connected = undefined;
    else this.#connected?.delete(node);
    const parent = this.#parents.get(node);
    this.#parents.delete(node);
    if (parent === undefined) return;
    const siblings = this.#writable(parent);
    siblings.delete(node);
    this.#orders?.get(parent)?.delete(this.sibling(node));
    this.#positions?.delete(node);
    if (siblings.size > 0) return;
    this.#children.delete(parent);
    this.#orders?.delete(parent);
  }
}
