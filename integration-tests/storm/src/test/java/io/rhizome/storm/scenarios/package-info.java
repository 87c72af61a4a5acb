// SPDX-License-Identifier: Apache-2.0
/**
 * Scripted tests of whole nodes that mostly wait for the product's timers, in virtual time. A test
 * of a real program, a kernel feature or another release belongs to the tests of real processes.
 * Start at {@link io.rhizome.storm.scenarios.ScenariosIT}.
 */
package io.rhizome.storm.scenarios;
