// SPDX-License-Identifier: MIT
// The foot of a list that loads in steps. It says that a step is running or why it has failed, and
// has the button for the next step.
/// <reference path="types.d.ts" />
/* global Outage, Refusal, button, make */
/* exported Pager */

// No permission, another shard, and history that is gone: a second try gets the same.
const LASTING_STATUSES = [403, 409, 410]

class Pager {
  #status = make('p', {role: 'status'})
  #button = button('', () => this.#advanceByButton(), {hidden: true})
  element = make('div', {className: 'pager'}, this.#status, this.#button)
  #list
  #step
  #signal
  /** @type {Refusal | undefined} why the last step has failed */
  #fault

  /**
   * @param {HTMLElement} list
   * @param {() => Promise<{text?: string, more?: string}>} step appends to LIST, and may be called
   *   again after it has failed. `text` is for the status. `more` is the label of the button, if
   *   there is a next step.
   * @param {AbortSignal} signal tells that the user has left
   */
  constructor(list, step, signal) {
    this.#list = list
    this.#step = step
    this.#signal = signal
  }

  get fault() {
    return this.#fault
  }

  async advance() {
    this.#fault = undefined
    this.#show('Loading...')
    try {
      const {text = '', more} = await this.#step()
      this.#show(text, more)
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      if (this.#signal.aborted) return
      this.#fault = error
      const remedy = error instanceof Outage ? '' : (error.remedy ?? '')
      const label = LASTING_STATUSES.includes(error.status) ? '' : 'Try again'
      this.#show(`${error.message} ${remedy}`.trim(), label)
    }
  }

  /** The button vanishes while a step runs. So the focus goes on to what the step has added. */
  async #advanceByButton() {
    const count = this.#list.children.length
    await this.advance()
    if (![document.body, this.#button].some(lost => lost === document.activeElement)) return
    const added = this.#list.children[count]?.querySelector('summary, a')
    const target = added instanceof HTMLElement ? added : this.#button
    target.focus()
  }

  /**
   * @param {string} text
   * @param {string} [label]
   */
  #show(text, label = '') {
    this.#status.textContent = text
    this.#status.className = this.#fault ? 'bad' : 'faint'
    this.#button.textContent = label
    this.#button.hidden = !label
  }
}
