module.exports = {
  apps: [
    {
      name: "app",
      script: "app.mjs",
      exec_mode: "cluster",
      instances: 4,
      // Stop an old process only after the new one has sent "ready".
      wait_ready: true,
      listen_timeout: 30_000,
      // cluster.close() may take 8 seconds. By default, pm2 kills a process after 1.6.
      kill_timeout: 15_000,
    },
  ],
};
