// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.policy.fleet;

import org.jspecify.annotations.NullMarked;
