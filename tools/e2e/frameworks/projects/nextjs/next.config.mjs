export default {
  output: "standalone",
  // Next.js must load the package from node_modules, and not bundle it.
  serverExternalPackages: ["@coterie/cluster"],
};
