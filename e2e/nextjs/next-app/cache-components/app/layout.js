/** The layout that pages require. */
export { default } from '../../app/layout.js';
