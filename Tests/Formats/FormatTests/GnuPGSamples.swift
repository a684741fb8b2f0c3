/// Keys that protect nothing, and messages for them, in base64. GnuPG 2.2 made them for these tests.
enum GnuPGSamples {
    /// `gpg --export-secret-keys` of an RSA key without subkeys, of a DSA key with an ElGamal subkey, and of Ed25519 keys with Curve25519 subkeys.
    static let rsaKey = """
        lQHYBGswSvwBBACzxuDmHJXpX4HhGkCYd1wj61NbRRcvYVmmSo7OOuOPaAb/TN1diWaeZkhw+Ri/Iuvp7VACw0vMIMu62uOAb4wiqTkJfslrTfSc3nVKZuU9RbECAUnfsIyN2mk4HPzh
        xUL3Tj5xYdzOqj07dilZveVxwEFQHmjesYrpuPUF4SkCxQARAQABAAP7BPJRsVszf8SeOv6hLODJ4v4gYMhFo0rbL+FozQFfTgyXdrJbe+2iKnUXhK5B8U5pbdoXA8ByZzc2y9kmfdvz
        39t3q1yVF4TAt2E6savA+K5aBLZd8E8fgqVkIZ/8GL4P+Gvs0LyRL7IobN3q2N32H/zc47nrzRYnRwkeNVZ2icECANH0TKOzLeGOJ/y4xnmrg7PYL93R0e/O6p3dNfvo7gfUQP0/9v+U
        JTWzpwjWFgibKwsINlabsVMehu+dXXGpJwUCANs0Sz9SRvULZvD8u8wyvggBV9DSx8pZXxtbxetP+K+qxBoXMVLbIiX6Qv8YBjqGubO23q22G09k8Prsw4/ruMECAM61//mzP2ncaBLu
        Ue9JPoNkNbMhGDcIN5UKvf2DcVDBhpnyGn5Wg+FICk8/pMBcY6bf4YyfydU1B4TccT/BWSCp7rQNcnNhQHguZXhhbXBsZYjOBBMBCgA4FiEEYC6GsDfBZr3Ifqu3gaMh56g2eSQFAmsw
        SvwCGw8FCwkIBwIGFQoJCAsCBBYCAwECHgECF4AACgkQgaMh56g2eSTPjAP8DwBM27WexRMydxkUHUREH+1QFChUJ07VLvAWJyibu7ZOxa3iguAy1o6WvpeCBHegGSQDI9hdQg7VTfKr
        dbSqF/oHUhUG37OR5gIUWn6u00s9qe/FEaOvxcdVAhsl8JFo3Z5HWrT12oe/md8hvW8BX/frCfK/w67us4r/UI5sIDw=
        """
    static let elgamalKey = """
        lQG7BGswSv4RBACRHrk8jrkbiaw4JGZVC/MPcCYkgLPwRFFR0lhfdHlDmI/vR8pDMABt/MruKJ5jOpVeIScFqKw5Dt55Y8m7uhw5FuXcF+5DsBfJv8f0oZ1ix+HD6h59jzmpY8iVjkTL
        fLZCr4MCwf/40yXj8xgB1PoDozGh4YVBxytCOfchcEg5jwCgsxRtiKz8ZFgzWbthg51672GAOU0D/23g06Rcm1EEBG1dGcVIZeZia6ZDzHHCBKsyF+lIDiuSlhiEcSMKr5kzj+YyzoFu
        6bb76CJ22LuGgf+4PPkWaIBzWotapBlDD1+xqDVTKIwuCYWGfnKlQ4iuHQUxDzsB6mNYQmMzvadIOyhZmil6YYJJgbguNyIFVxaHYQNxSsAaA/4oGVI6o/XvW8roIxzITyk9ajjswoJp
        xuAUh+PNRjeV6jm7oTSTO8HqWt/iCg6fblxf5dnRRY4EZcWFi2YYyt02lKDgHhy8vaXFqu02NCCQIDZSyRrFrDI4sv4v+1geiEEt8TSkueoESvMXaaqFQ6Ki2XfZZXrmc1jw8/J4SBfa
        IwAAnizGTL0OFoaicx35mrDPHvYxr6j0Cxe0DWVsZ0B4LmV4YW1wbGWIeAQTEQIAOBYhBK+UJcGvThkCF9kzWw8POCFuWPa2BQJrMEr+AhsjBQsJCAcCBhUKCQgLAgQWAgMBAh4BAheA
        AAoJEA8POCFuWPa2/CsAoKplJUsPSt+TQLmT3mY5Bmnu6kWgAKCAvhpv0tOhAzUTrC/pJbwQMEvN3Z0BMQRrMEr+EAQA91Dt30XDVmNlRX1iMMybGQb4RP52OwK3fTHudn3ozt0YXJXm
        38dftj/53RPY5OkMlnSrvNmdTjvh8xBgLgFwj5QvU9ui4hCFTvvuW8LbkvJMdyoPC6qmFYCMZ8sd+Ec18DByKuRD9UFjtjfRP7YkFO63r2iY7mDJ+aUmPCpY2qMAAwYEANUdjm1WFNIr
        yh362pNhyAYiZ67hAnNCdRYhTtUkSv6bHuNIaU3doIKoRHxi6sUrX5++7Iq+195wgR0Qzj4dj9CXsiU+3+rLfWfD6dniWa0OF5s6gx+zzsSEuDm1VoDtF/JRArGfzoh4tTLm+dPK/Hjx
        HbCscRdYgAEfxzHw6ioiAAD1HIqh2Xc/rftrQcbkWMnsOEul+nIMrCtWyl306+ZUGRH8iGAEGBECACAWIQSvlCXBr04ZAhfZM1sPDzghblj2tgUCazBK/gIbDAAKCRAPDzghblj2ttVk
        AJ0dWfntoSN2DtjCUE8zsSb54rbpDgCfYureXcEjl6bbDuoSTLB7zQKVdwQ=
        """
    static let curveKey = """
        lFgEazBK/xYJKwYBBAHaRw8BAQdAvfATV4USR9wkcTGuXvPfs4FvKatXSn5iJG0mkAKczfwAAP9Pqe6OUqluKC+PPUoPHU/KPotkKUeZeNXD5iX3/AtKfA+jtAxjdkB4LmV4YW1wbGWI
        kAQTFggAOBYhBCRhk+f7L2MpORqA8721uhdnr3BaBQJrMEr/AhsjBQsJCAcCBhUKCQgLAgQWAgMBAh4BAheAAAoJEL21uhdnr3BaVNoA+wQQioCUtLvRFV2NTSTB9IOXrj3in2tuHAv8
        Dm3KoF4bAP9hm83/SgKe1gEk0AYmacIIzqpZEU8ZTk1OTluFOKu9C5xdBGswSv8SCisGAQQBl1UBBQEBB0BEzF6eAYgxJsSQpwLl35Uq8V+ScEx4cgNf3FxZrGnSewMBCAcAAP9PkWgA
        nHQTLm4epiGzNqNXnewovWEVbBCO3hQ3miiMQA1ziHgEGBYIACAWIQQkYZPn+y9jKTkagPO9tboXZ69wWgUCazBK/wIbDAAKCRC9tboXZ69wWqHVAP9Wht/VGGO4qNitMVkmgn4CIqqW
        boD57X8qLh8Zz9J6NwD/b0IO087zMb5hQ5nag2kyv70kwI2dR37FxvazH9nxqwk=
        """
    static let protectedKey = """
        lIYEazBK/xYJKwYBBAHaRw8BAQdARdjUbZGu6BDDtAw/CY13h2/U3iyXTbtkYW0iSRCqvUz+BwMC7SSxpE3Muh7/nOZc0R7njtXK0nRdblvx59YTLyHRMbl+Kmp/4a/bv0Bw2XCeYjIA
        cHU7y6J2x1+GqA+bskF1I7AYAVO1X1eDQCa+RVfDTLQOcHJvdEB4LmV4YW1wbGWIkAQTFggAOBYhBHYtLhZ6T5hTajOrN6lJJ+PwXL89BQJrMEr/AhsjBQsJCAcCBhUKCQgLAgQWAgMB
        Ah4BAheAAAoJEKlJJ+PwXL89KnMA/ienJn9bNuPJ3SjJaIcjvIXmmU8PdNQ/BpGtM4y/QdzOAQCecM8DIfDE5NYh4Vi1+QiemAy5nlc0MkKMEoPoK/DhCZyLBGswSv8SCisGAQQBl1UB
        BQEBB0CncGts8YTL/B61VZPqea2dhEs1KYU63og7BcyYLVDTRAMBCAf+BwMCDSZQgf2zV0v/bVFJg3QdheUFAC3y4GgHOK0YGECSddxLOR43Ii9/RF0AnrgSY5Cswl608M1R2AKJrhXx
        0K2FZXViRpAqLogj7Qd4fZSwuIh4BBgWCAAgFiEEdi0uFnpPmFNqM6s3qUkn4/Bcvz0FAmswSv8CGwwACgkQqUkn4/Bcvz2lAAEA6QscTVFSp59g2lsfyiTzVXY6YBiwPp0fQnGSil1s
        ymMA/0JEMXxPAesNNEQOAS3PGKTBY1F2XgqLhcRNBMv0WIAC
        """
    static let publicKey = """
        mDMEazBK/xYJKwYBBAHaRw8BAQdAvfATV4USR9wkcTGuXvPfs4FvKatXSn5iJG0mkAKczfy0DGN2QHguZXhhbXBsZYiQBBMWCAA4FiEEJGGT5/svYyk5GoDzvbW6F2evcFoFAmswSv8C
        GyMFCwkIBwIGFQoJCAsCBBYCAwECHgECF4AACgkQvbW6F2evcFpU2gD7BBCKgJS0u9EVXY1NJMH0g5euPeKfa24cC/wObcqgXhsA/2Gbzf9KAp7WASTQBiZpwgjOqlkRTxlOTU5OW4U4
        q70LuDgEazBK/xIKKwYBBAGXVQEFAQEHQETMXp4BiDEmxJCnAuXflSrxX5JwTHhyA1/cXFmsadJ7AwEIB4h4BBgWCAAgFiEEJGGT5/svYyk5GoDzvbW6F2evcFoFAmswSv8CGwwACgkQ
        vbW6F2evcFqh1QD/Vobf1RhjuKjYrTFZJoJ+AiKqlm6A+e1/Ki4fGc/SejcA/29CDtPO8zG+YUOZ2oNpMr+9JMCNnUd+xcb2sx/Z8asJ
        """
    /// `printf s3cret | gzip | gpg --encrypt`, with the `--cipher-algo` in the name.
    static let rsaAES128 = """
        hIwDgaMh56g2eSQBA/4+K07zZi3ySv+/njK7hfAdVddhLFXKp81kb0zCOZFqrV837s60dp6KrSN62xsC3WjPJuETD+AvpmRH3kTi+z1infM799zNTD7b4ApEiTBa4j4rZXGxxRUGEiYd
        Zb3hfZjyqhK4DiAsKOfiG/RkI72wv11e60W1D6SHd+w4VLowNtJLAfv7eX9J6jnCfZGR5jO9nZ6ZFyvhm2hv+fkjcshLj4RG/mguJdkRrcCjuZF4j/sR5cFySWP4uA4td7WtbX5g+wed
        BFzy8yAt9vqb
        """
    static let rsaCAST5 = """
        hIwDgaMh56g2eSQBBACAN+BVc6RiLxkMfh7gdYl3JtrxpImrJ9cfCIb+5aHH+z/0mbFcciOKq1jNRi5hfA1bjFYD17x85NTbFhpaH9BPslqRHuFdsTMz5UhK8dCbCnMlXFyrIabieRqV
        Q69jBtXEkgfdUw+mgN/E3UbwxSjjNHJ2QS1LzGYiO0b31L8Iy9JEAWrgsDB+e1QuDkerKWLbg0GiSHDgcTiRrDjVfA13sU7zsHPlEe6qUGqz+jgzViqlnkzsjG4+IBwsjOF/zBFF2pm+
        FAQ=
        """
    static let elgamal3DES = """
        hQEOA4H0d0YmSYB2EAQAgCMdbhAbkNVOcC4gKKj/DBsIK9NLHKnGAW1C6eez+ndv92lySE3CRbC4wwOck9J/6XsqcGHfTd0JW0qli0h42n1LKfowMpWu7V5rnsw79/b2OoGL+ma9pvAJ
        wSiyrjK1QoFlPNoh3APlwEqHEIQcNhaZG9cxUad4o0WMhF9PN60D/2QQaNBe2s4celcNv5vSvi0a64NOtOlP5uBb1t7w2byTm33tvNTEWgQrrWXo4sakQds+m3iBOC7WWkwsxr1K/1KW
        1oUkwuxkVumc/gqY3+HtgamE3vD/Pj9yH4kdVn3l4la8hSxQGOH2dAIsqkZMI1euWjyI3RWGI4tPRKWIX1Vh0koBNvUZyqP51Zu2MLDrYmXiE/1r3YWNYxkB7tVw/SV1XQBmXU0HCLy5
        +e5YuVppa4nhZBZuQSYrC4LjlzcHLPgTxUQsD35/39fZBQ==
        """
    static let curveAES256 = """
        hF4Dg6Gz+03dZ3ISAQdAiGCvhj5cQgbYPZevmXiNMhwIvHyrKirZRM+92IiAjV0wHlwwG8KaBIgju9J0YnL/4cHLXXA/8urPy6rT3iFCixySr34wbd5WEbWlPShhjW710lIBIXI+aDWO
        xraTVkeAb8nAxMvYJPdd56W8Og6g4UqQER3XNBcuZJHUSUR4iZgNAcfOqj6y2lzbu7uF/zDE13a3CE7PgVwA20W1l4VlrNoMPDUS
        """
    /// With `--sign --throw-keyids --cipher-algo AES192`.
    static let curveSignedAndHidden = """
        hFYDAAAAAAAAAAASAQdA9LQXNHjqP9REueo3WEYXbixJukQKGyq3o57/WQGjb38ouusLz2bjoChnrw16sVtNvKXxrDsKQcCAqiV602cI3HFlpeJWPnsg3dLAHAHlPUSADjqBeOqXOGK2
        sby6D8PxDk+Jskex4bOiANhbtPp57UiHiNdrYK6J0PivyXMnaCZPodtlTH5/5Q1dH6h2VwUgkneruKaR7fIDocAkXfdMZT4o/QNAl4L9CUpSDvnv96IvavaOx4wf435LnUBlpFHNIkDN
        G0ALGOdKwcWMtb7QWxcpSbZvhNAGj4pA8kM7jJN1FnetkdmgrRLjMoUuAJdpAXeZjqo9WUFacBZMtvIvSnWt/BkIKPh7OmqtGv92DLrS6ThL6wgVUUBwQD6ZCla6v1SGAVTJyMA=
        """
    static let forProtectedKey = """
        hF4DFbIrTkLkycgSAQdAP2gII6nSQY8WdEQtdIIVyVEGkMoPqpNmh8WnVErVcHYwXMThJSxx8n0/8BWKL2Xj0IL9+XGsj91zIvIg6M9Djw6KWb6lWRmpfTSowPai6D4h0lIBcjpcvWjb
        ZWlnB8N+6cCzB5EY3M3qjU431eheVEWyWYLs3mbF51hiV6hzhMbjhGjKtmOCYDN8hL/YVu3I3TAIxVKVo8evk+N7raLYttTJ9R6S
        """
    /// For `curveKey`, like the next two. With `--rfc2440`.
    static let withoutCheck = """
        hF4Dg6Gz+03dZ3ISAQdAqy+37RPPS9KQd8PPKg57Jd4SQr1UyRYlu1kgBG70aT0wJBq8Z5Zv3vdoRHzFnMbFbxBuju9lvabj6R8Fc9RPKKBPhAwc9y8Aidg9BEl5mfSByTspYPD6Yo9U
        fWcWBi9sXzIQhWOy4bUWpzyIWxz3Bjwk0vWnARz2wi3osAWcY60UzEzZn8hakYkA7GOPeA==
        """
    static let twofish = """
        hF4Dg6Gz+03dZ3ISAQdA+RV5zd5H5pLOiqNERxU8SzhThZ7OrMyXXT9c6/wIQzQwL2QGYSRuXHr7/J3i8vAU8DznRH0FwDqLPHCNYWScLHyoe82HwElp3qlTJrNfiq6M0lIBTwyHY7oi
        89SphWO5iRnekUKdG3vN6j2yZ6eoNtRQLkzyEGnFmXv8vydIVC4zqTapr4Cgzd/RdlCJRWJyRtmbmzSWLDklgicalZrXObn+QjS4
        """
    /// One byte more than 16 MiB of zeros.
    static let oversized = """
        hF4Dg6Gz+03dZ3ISAQdAbgYcz6YEEBTFtsiJ1YfQwbT6ADX/nQ7vJcjEBEsC+wowmyilRiqgTA8npN0gR77gslmk3G8aKFUD9te1fGmchTsn2C25dKrP/h7KUXgmeD770sAhARC6iIa5
        yEZw0qbGfgdQzPpi2orZ22uVRc4bfSSh3czwbJi+oLhyR+6bwHGA0J60ZYqe7tNwMG4zOWhTELMvAYbVRnz3FqJN3m7ELFyYbcCA8rBGLy8o75kQYkq8B9qy3Y2aIExrm38d43bkjFoi
        C6VvG3Y9zL9ZuKH79+YtU3HsPTJFm/xRxb4i9vpt8JddJLXZMO7XGiJlOae+BKcjhLKPyi9jHyHDQ00df/yYWkKaqDqWrahcLEe2auglXuae1fHtzc8gk7BpG+PHcwgK9l/UXi7JOInk
        cSb3pFVjSfB6
        """
    /// By GnuPG 2.5.
    static let ocbKey = """
        lFgEazBL4xYJKwYBBAHaRw8BAQdAitkPzRJBHebg+k1YsSRvytEYlGu2FomHIpabOB94MdQAAQDqJTpUIPYKb9zCVMk1u2X3TdxK0CTeiorxDsOv8gtkGhB5tAxjdkB4LmV4YW1wbGWI
        rwQTFgoAVxYhBDdhqTl0CkD+gDqX1p52FLGUSQyqBQJrMEvjGxSAAAAAAAQADm1hbnUyLDIuNSsxLjEyLDIsMgIbIwULCQgHAgIiAgYVCgkICwIEFgIDAQIeBwIXgAAKCRCedhSxlEkM
        qm14AQD6skBxSEoDc2Z3UoUQHl49mHT+ucHS+zi6T7AkMkE/PQEAxwewL4AybojiGnM9uWKvimpuoI1dDlE8PNbEQJwHwwicXQRrMEvjEgorBgEEAZdVAQUBAQdAVIvnw8oVQIzv05Ox
        1ZDJ2CQ2YLuZsIOkzzsM81Vy/SYDAQgHAAD/XlUZvt+QNUxjeHINd6q/Y3+41QDitvWa12hBTNwX4iARCoiUBBgWCgA8FiEEN2GpOXQKQP6AOpfWnnYUsZRJDKoFAmswS+MbFIAAAAAA
        BAAObWFudTIsMi41KzEuMTIsMiwyAhsMAAoJEJ52FLGUSQyqRBUBAISTfBObVl+xKV8XP3v8uWHckAvLvFWgP/60CjL3AC9VAQCITC2lZ51L08fE2+9i9xuZjZW/q/QQbC7ffL8bZ9um
        Aw==
        """
    /// Four times the gzip stream, with `--chunk-size 6 --compress-algo none`.
    static let ocb = """
        hF4Dwim/tTmcbVsSAQdAWXu6GMoz755C60WiG9+uyj4FIQfjsvZxigXGt724hjEwvypJtuPteaAbcUsBmXEde4BicD08rzNElvz88zZI+oARPjL13DtYFpPzmRJIOvHL1LMBCQIAVcUC
        MUlVwVLOX7MvM/9SGBDZ4d+ZxmvHdFi8TTN/Zmh8QNyKNOT78dgW78SU6L9Rr2vvVeHuwHEb3LpC4y7ZZ521r+vavofbSKvLLkdD4J4JZuzhmHAYjkFK1qNP2q1452Dw14O30bKTgC37
        /Ol+QX2r5rjKZoaN8ivf3jaoshGqevb88xvZxb6wnb51Qi8i8CGBCHv+7Y5mSM1U75NtgwuSByNVjUZ1KPd5iwWtiQ==
        """
}
