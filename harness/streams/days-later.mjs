/** Preloaded into a node or a gateway, whose wall clock is then `DAYS_LATER` days ahead. */
const readRealMs = Date.now;
const offsetMs = Math.round(Number(process.env.DAYS_LATER) * 86_400_000);
Date.now = () => readRealMs() + offsetMs;
