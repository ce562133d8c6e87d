"""Delivers the push notifications of Columba nodes through Web Push, FCM and APNs."""
