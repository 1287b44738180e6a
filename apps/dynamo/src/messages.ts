import { orSet, stateCodec, text } from "@coterie/crdt";
import { bytesCodec, jsonCodec, objectCodec } from "@coterie/transport";

export const set = orSet(text);
export type State = ReturnType<typeof set.bottom>;

const key = jsonCodec<string>();
const state = stateCodec(set, bytesCodec);
export const update = objectCodec({ key, state });

export const get = { name: "dynamo/Get", request: key, response: state };
export const put = { name: "dynamo/Put", request: update, response: jsonCodec<null>() };
