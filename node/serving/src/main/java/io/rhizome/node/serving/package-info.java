// SPDX-License-Identifier: Apache-2.0
/**
 * The way of a request: the public {@code ports}, their formats ({@code api}), the checks of keys
 * and limits ({@code ingress}), and {@code dispatch}, which runs it here or forwards it.
 *
 * <p>Requests of clients and jobs reach {@code Serving} only through {@code ingress}. The package
 * {@code dispatch} knows nothing of {@code ports}, {@code api} and {@code ingress}. All four get
 * their settings as arguments.
 */
@NullMarked
package io.rhizome.node.serving;

import org.jspecify.annotations.NullMarked;
