/** The page's files and their types: the backend serves them, and the service worker keeps them. */
export const FILE_TYPES = new Map([
  ["/index.html", "text/html"],
  ["/main.js", "text/javascript"],
  ["/chat.css", "text/css"],
  ["/logo.svg", "image/svg+xml"],
  ["/icon.png", "image/png"],
  ["/manifest.json", "application/manifest+json"],
  ["/service-worker.js", "text/javascript"],
  ["/columba-worker.js", "text/javascript"],
  ["/columba.wasm", "application/wasm"],
]);
