import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";
import { type Closable, closable } from "@coterie/node-kit";
import type { CleanupMethod, Rpc } from "@coterie/node-kit/rpc";
import type { Codec, NodeId } from "@coterie/ports";
import {
  type Client,
  createClient,
  type Implementation,
  type ServiceDefinition,
  serveService,
} from "./service.ts";

/** Identifies an object of another node. It is a plain value that can be sent in any message. */
export interface Reference {
  readonly node: NodeId;
  readonly object: string;
}

/** An object that other nodes may call, until it is disposed of here or released by a holder of the reference. */
export interface ExportedObject extends Disposable {
  readonly reference: Reference;
}

const nothing: Codec<undefined> = {
  encode: (_, writer = new BinaryWriter()) => writer,
  decode(input, length) {
    if (input instanceof BinaryReader) input.pos += length ?? 0;
    return undefined;
  },
};

function release(object: string): CleanupMethod {
  return { name: `${object}/Release`, request: nothing, response: nothing, isCleanup: true };
}

/** A generated name may have the hash of a method that is served. `exportObject` then tries the next one. */
const triesMax = 16;

/** The number of exported objects. */
const exported = new WeakMap<Rpc, number>();

/** What `exportObject` returns. */
export type ExportedObjectHandle = ExportedObject & Closable;

/**
 * Lets other nodes call an object. Send them its reference in a message. The object is served until it is disposed of, or until
 * a holder of the reference releases it. A holder that crashes never releases the object, so dispose of the object yourself
 * after some time.
 */
export function exportObject<Service extends ServiceDefinition>(
  rpc: Rpc,
  node: NodeId,
  service: Service,
  implementation: Implementation<Service>,
): ExportedObjectHandle {
  for (let tries = 1; ; tries++) {
    try {
      return exportUnderNextName(rpc, node, service, implementation);
    } catch (error) {
      if (tries === triesMax || Object(error).code !== "ERR_METHOD_IN_USE") throw error;
    }
  }
}

function exportUnderNextName<Service extends ServiceDefinition>(
  rpc: Rpc,
  node: NodeId,
  service: Service,
  implementation: Implementation<Service>,
): ExportedObjectHandle {
  const count = (exported.get(rpc) ?? 0) + 1;
  exported.set(rpc, count);
  // The name contains the start time, so an old reference never matches an object of a later process. Within one
  // process, the incarnation does that.
  const object = `${service.fullName}#${rpc.life.toString(36)}.${(rpc.incarnation ?? 0).toString(36)}.${count}`;
  let served: Disposable | undefined;
  const released = rpc.serve(release(object), () => {
    dispose();
    return undefined;
  });
  const dispose = (): void => {
    served?.[Symbol.dispose]();
    released[Symbol.dispose]();
  };
  try {
    served = serveService(rpc, service, implementation, object);
  } catch (error) {
    dispose();
    throw error;
  }
  return closable({ reference: { node, object }, [Symbol.dispose]: dispose });
}

/** What `followReference` returns. */
export type ReferenceHandle<Service extends ServiceDefinition> = Client<Service> & Disposable;

/** Creates a stub for an object of another node. Disposing of the stub releases the object. */
export function followReference<Service extends ServiceDefinition>(
  rpc: Rpc,
  service: Service,
  { node, object }: Reference,
): ReferenceHandle<Service> {
  const stub = createClient(rpc, service, node, object);
  return Object.assign(stub, {
    [Symbol.dispose](): void {
      // If this message is lost, the object's owner must dispose of the object.
      rpc.call(node, release(object), undefined).catch(() => undefined);
    },
  });
}
