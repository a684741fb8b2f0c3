apiVersion: v1
data:
  _: ""
  "9": ""
  "10": ""
  A: ""
  ? kkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkk
  : a
  text0: ""
  text1: ' '
  text2: "yes"
  text3: "No"
  text4: "null"
  text5: "~"
  text6: "007"
  text7: "0x1F"
  text8: "1e3"
  text9: "1_000"
  text10: "-1"
  text11: ".5"
  text12: 1.2.3
  text13: "12:30"
  text14: 80:8080
  text15: "2026-03-04"
  text16: "2026-03-04T05:06:07Z"
  text17: 123e45678
  text18: +
  text19: '-'
  text20: '- a'
  text21: -a
  text22: --flag=1
  text23: '---'
  text24: '? a'
  text25: 'a: b'
  text26: a:b
  text27: 'a:'
  text28: 'a #b'
  text29: a#b
  text30: '#a'
  text31: '*'
  text32: '&a'
  text33: '!a'
  text34: '%a'
  text35: '@a'
  text36: '`a'
  text37: '|'
  text38: '>'
  text39: '[a]'
  text40: a[0]
  text41: '{a}'
  text42: a,b
  text43: it's
  text44: '''a'''
  text45: '"a"'
  text46: a"b
  text47: a\b
  text48: ' a'
  text49: 'a '
  text50: "a\tb"
  text51: "a\r\nb"
  text52: "\e[0m"
  text53: "\0"
  text54: grüß
  text55: 日本
  text56: "\U0001F600"
  text57: |-
    a
    b
  text58: |
    a
  text59: |+
    a

  text60: |2+

  text61: |2-

    a
  text62: |2-
     a
    b
  text63: "a \nb"
  text64: |
    a

      b
  text65: "a\n\tb\n"
  text66: "a\nb "
  text67: Back-off restarting the failed container web in the pod, because its probe
    has failed three times in one minute and a half
  text68: 'Error: Back-off restarting the failed container web in the pod, because
    its probe has failed three times in one minute and a half'
  text69: "Back-off restarting the failed container web in the pod, because its probe
    has failed three times in one minute and a half\tBack-off restarting the failed
    container web in the pod, because its probe has failed three times in one minute
    and a half"
  text70: Back-off  restarting  the  failed  container  web  in  the  pod,  because  its  probe  has  failed  three  times  in  one  minute  and  a  half
  text71: "Back-off  restarting  the  failed  container  web  in  the  pod,  because
    \ its  probe  has  failed  three  times  in  one  minute  and  a  half\t"
  text72: |-
    Back-off restarting the failed container web in the pod, because its probe has failed three times in one minute and a half
    Back-off restarting the failed container web in the pod, because its probe has failed three times in one minute and a half
  text73: xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
kind: ConfigMap
metadata:
  creationTimestamp: "2026-12-29T06:35:25Z"
  labels:
    app: web
    app.kubernetes.io/name: web
    tier9: "true"
    tier10: "1"
  name: sample
  namespace: shop
  uid: a94fd8cf-0e96-45b4-a046-f7cad31d7d0d
