/** The cases under Jest, which loads CommonJS into a context of its own. */
const { it, jest: timers } = require('@jest/globals');

require('./cases.cjs')({
  it,
  useFakeTimers: () => timers.useFakeTimers(),
  useRealTimers: () => timers.useRealTimers(),
  load: () => ({
    ...require('replicated-log/testing'),
    ...require('replicated-log/events'),
    ...require('replicated-log'),
  }),
});
