/** By default, `next dev` queries the npm registry for advisories. */
export default { experimental: { agentUpgrade: false } };
