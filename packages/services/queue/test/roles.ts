import ava from "ava";

/** Runs a test on nodes, and again in clients. The test finds its role in `t.context`. */
export function test(title, body) {
  ava(title, body);
  ava(`in clients: ${title}`, (t) => {
    t.context.isClient = true;
    return body(t);
  });
}

export const testOnNodes = ava;
