const { bun, deno, node } = process.versions;
console.log(`runtime: ${bun ? `Bun ${bun}` : deno ? `Deno ${deno}` : `Node ${node}`}, ${process.platform}`);
