/** A `CancelScope` for `using`. Code that runs in browsers cannot import it, because some lack `Symbol.dispose`. */
import { CancelScope } from './cancel-scope.ts';

export class DisposableScope extends CancelScope {
  [Symbol.dispose](): void {
    this.close();
  }
}
