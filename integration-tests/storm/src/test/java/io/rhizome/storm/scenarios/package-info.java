// SPDX-License-Identifier: Apache-2.0
/**
 * Scripted tests of whole nodes that mostly wait for the product's timers, in virtual time. A test
 * of a real program, a kernel feature or another release belongs to the tests of real processes.
 * Start at {@code ScenariosIT} in the parent package.
 */
package io.rhizome.storm.scenarios;
