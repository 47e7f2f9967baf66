"""The job that the manual's production worker imports."""

import sys

from django.db import models
from replicated_log import Delivery, PermanentError


class Receipt(models.Model):
    seq = models.IntegerField(primary_key=True)


def send_receipt(delivery: Delivery) -> None:
    if delivery["message"] == "fail":
        raise PermanentError("no such customer")
    if delivery["message"] == "wait":
        print("waiting", flush=True)
        sys.stdin.read()
    Receipt.objects.get_or_create(seq=delivery["seq"])
