// The suite lies here because it needs Raft, which is above the stack's layer. The bugs are listed with their package.
export { planted } from "../../../packages/protocols/stack/simulation/planted.ts";
