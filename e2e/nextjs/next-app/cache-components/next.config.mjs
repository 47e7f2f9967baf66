/** A second application, because this mode rejects the route settings of the first. */
export default { cacheComponents: true };
