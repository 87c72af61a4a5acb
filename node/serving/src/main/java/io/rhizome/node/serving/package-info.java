// SPDX-License-Identifier: Apache-2.0
/**
 * The way of a request: the public {@code ports}, their formats ({@code api}), the checks of keys
 * and limits ({@code ingress}), and {@code dispatch}, which runs it here or forwards it.
 */
@NullMarked
package io.rhizome.node.serving;

import org.jspecify.annotations.NullMarked;
