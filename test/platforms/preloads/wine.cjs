/** Wine 8 rejects the TCP keep-alive option that every `fetch` sets. Windows accepts it. */
process.binding('tcp_wrap').TCP.prototype.setKeepAlive = () => 0;

require('./inherit.cjs')(__filename);
