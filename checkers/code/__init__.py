"""Engines that judge an implementation, or what it has done."""
